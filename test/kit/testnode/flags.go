package testnode

import (
	"slices"
	"strings"
)

// listFlags are the flags of serve that may be repeated with other values.
var listFlags = []string{"--certificate-proxy", "--cluster-tls-names", "--cors-origins", "--join", "--preferred-leaders", "--trusted-proxy"}

// WithoutOverridden keeps only the last use of each flag that takes one value, because serve refuses different values.
// So a test can override a usual flag by appending its own.
func WithoutOverridden(args []string) []string {
	var uses [][]string // each is the command, or a flag with its value
	for _, arg := range args {
		if len(uses) > 0 && !strings.HasPrefix(arg, "--") {
			uses[len(uses)-1] = append(uses[len(uses)-1], arg)
			continue
		}

		if name := flagName(arg); !slices.Contains(listFlags, name) {
			uses = slices.DeleteFunc(uses, func(use []string) bool { return flagName(use[0]) == name })
		}
		uses = append(uses, []string{arg})
	}

	return slices.Concat(uses...)
}

func flagName(arg string) string {
	name, _, _ := strings.Cut(arg, "=")
	return strings.Replace(name, "--no-", "--", 1)
}
