package program

import (
	"fmt"
	"os"
	"slices"
)

// checkTLSVariables refuses variables that only look like settings of TLS, if args names a command that listens. Another
// unknown variable causes a warning, but with one of these a server would run without the TLS that its operator wants.
func checkTLSVariables(args []string) error {
	if len(args) == 0 || !slices.Contains([]string{"serve", "dev", "shadow"}, args[0]) {
		return nil
	}

	for _, name := range []struct{ refused, right string }{
		{"DAPPLE_HTTPTLS_CERT", "DAPPLE_HTTP_TLS_CERT"},
		{"DAPPLE_HTTPTLS_KEY", "DAPPLE_HTTP_TLS_KEY"},
		{"DAPPLE_CLUSTER_TLSCA", "DAPPLE_CLUSTER_TLS_CA"},
	} {
		if _, isSet := os.LookupEnv(name.refused); isSet {
			return fmt.Errorf("%s is not a setting: rename it to %s", name.refused, name.right)
		}
	}
	return nil
}
