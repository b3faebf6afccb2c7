package program

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// refusedSpellings maps names that look like settings of TLS to the real ones. An unknown variable only causes a warning,
// but with one of these a server would run without the TLS that its operator has asked for.
var refusedSpellings = map[string]string{
	"httptls-cert":  "http-tls-cert",
	"httptls-key":   "http-tls-key",
	"cluster-tlsca": "cluster-tls-ca",
}

// listeningCommands are the commands that serve the API.
var listeningCommands = []string{"serve", "dev", "shadow"}

// checkSpellings returns an error for each flag and variable of refusedSpellings, if args names a command that listens.
func checkSpellings(args []string) error {
	if len(args) == 0 || !slices.Contains(listeningCommands, args[0]) {
		return nil
	}
	var problems []error
	for _, refused := range slices.Sorted(maps.Keys(refusedSpellings)) {
		flag, right := "--"+refused, refusedSpellings[refused]
		if slices.ContainsFunc(args, func(arg string) bool { return arg == flag || strings.HasPrefix(arg, flag+"=") }) {
			problems = append(problems, spellingError(flag, "--"+right))
		}
		if _, isSet := os.LookupEnv(variableOf(refused)); isSet {
			problems = append(problems, spellingError(variableOf(refused), variableOf(right)))
		}
	}
	return errors.Join(problems...)
}

func spellingError(refused, right string) error {
	return fmt.Errorf("%s is not a setting: rename it to %s", refused, right)
}

// variableOf returns the name of a flag's environment variable.
func variableOf(flag string) string {
	return variablePrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}
