package program

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/alecthomas/kong"
)

// variablePrefix is the prefix of this program's environment variables.
const variablePrefix = "DAPPLE_"

// rootPasswordVariable holds the password of root's first identity. There is no such flag, because
// every user of the host can see the flags of a process.
const rootPasswordVariable = "DAPPLE_ROOT_PASSWORD"

// joinTokenVariable names the environment variable with the token that lets the node join a cluster. There is no
// flag for the token, because every user of the host can see the flags of a process.
const joinTokenVariable = "DAPPLE_JOIN_TOKEN"

// httpHostVariable names the host of --http-addr and --admin-addr if they have only a port. The container image sets
// it, because nobody reaches a container's loopback interface. DAPPLE_HTTP_ADDR would override the port of a
// configuration file, and that of dapple shadow.
const httpHostVariable = "DAPPLE_HTTP_HOST"

// These patterns match the variables that Kubernetes sets in every container for each service of its namespace. A
// service named dapple gets DAPPLE_SERVICE_HOST, DAPPLE_SERVICE_PORT, DAPPLE_SERVICE_PORT_<NAME>, DAPPLE_PORT, and
// DAPPLE_PORT_<NUMBER>_<PROTOCOL> with three suffixed variants. A service named dapple-<rest> gets the same
// variables with the prefix DAPPLE_<REST>.
var (
	serviceVariable = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`)
	servicePort     = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_PORT=(tcp|udp|sctp)://`)
)

// variableWarnings returns a warning for each unknown DAPPLE_ environment variable of this process. The given
// parser may have been built for only one subcommand, so variables that it does not know are checked again with a
// parser for all subcommands.
func variableWarnings(parser *kong.Kong) []string {
	lines := unknownVariables(parser.Model.Node, os.Environ())
	if len(lines) == 0 {
		return nil
	}
	all, err := newParser(&commandLine{})
	if err != nil {
		return lines
	}
	return unknownVariables(all.Model.Node, os.Environ())
}

// unknownVariables returns a warning for each DAPPLE_ variable that belongs to no flag, because it
// may be a misspelt setting. environ is a list of NAME=VALUE. Variables of other commands are
// accepted, since commands may share an environment. So are the variables that Kubernetes sets for
// services.
func unknownVariables(model *kong.Node, environ []string) (lines []string) {
	known := listVariables(model)
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, variablePrefix) || slices.Contains(known, name) ||
			serviceVariable.MatchString(name) || servicePort.MatchString(entry) {
			continue
		}
		lines = append(lines, fmt.Sprintf("unknown environment variable %s; the most similar setting is %s", name, nearestSetting(name, known)))
	}
	return lines
}

// listVariables returns the environment variables of all flags.
func listVariables(model *kong.Node) []string {
	known := []string{rootPasswordVariable, joinTokenVariable, httpHostVariable}
	var visit func(*kong.Node)
	visit = func(node *kong.Node) {
		for _, flag := range node.Flags {
			known = append(known, flag.Tag.Envs...)
		}
		for _, child := range node.Children {
			visit(child)
		}
	}
	visit(model)
	return known
}

// nearestSetting returns the entry of known that is most similar to a misspelt name. known must not
// be empty.
func nearestSetting(name string, known []string) string {
	distance := func(other string) int {
		return min(levenshtein.Distance(name, other, nil), 1+levenshtein.Distance(sortedWords(name), sortedWords(other), nil))
	}
	return slices.MinFunc(known, func(a, b string) int { return distance(a) - distance(b) })
}

func sortedWords(name string) string {
	return strings.Join(slices.Sorted(strings.SplitSeq(name, "_")), "_")
}
