package program

import (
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

// dryRunVariable is the name that users guess for --dry-run. That flag has no variable, because it is about one run.
const dryRunVariable = "DAPPLE_DRY_RUN"

// tokenFileVariable names the token that dapple token revoke revokes. No command logs in with it.
const tokenFileVariable = "DAPPLE_TOKEN_FILE"

// These patterns match the variables that Kubernetes sets in every container for each service of its namespace. A
// service named dapple gets DAPPLE_SERVICE_HOST, DAPPLE_SERVICE_PORT, DAPPLE_SERVICE_PORT_<NAME>, DAPPLE_PORT, and
// DAPPLE_PORT_<NUMBER>_<PROTOCOL> with three suffixed variants. A service named dapple-<rest> gets the same
// variables with the prefix DAPPLE_<REST>.
var (
	serviceVariable = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`)
	servicePort     = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_PORT=(tcp|udp|sctp)://`)
)

// unknownVariable is a DAPPLE_ variable that belongs to no flag.
type unknownVariable struct {
	name string
	// nearest is the most similar variable that exists.
	nearest string
}

// findUnknownVariables returns the unknown variables of this process. The given parser may have been built for only one
// subcommand, so variables that it does not know are checked again with a parser for all subcommands.
func findUnknownVariables(parser *kong.Kong) ([]unknownVariable, error) {
	if len(unknownVariables(parser.Model.Node, os.Environ())) == 0 {
		return nil, nil
	}

	all, err := newParser(&commandLine{})
	if err != nil {
		return nil, err
	}
	return unknownVariables(all.Model.Node, os.Environ()), nil
}

// unknownVariables returns each DAPPLE_ variable that belongs to no flag. environ is a list of NAME=VALUE. Variables of
// other commands are known, since commands may share an environment. So are those that Kubernetes sets for services.
func unknownVariables(model *kong.Node, environ []string) (unknown []unknownVariable) {
	known := listVariables(model)
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, variablePrefix) || slices.Contains(known, name) ||
			serviceVariable.MatchString(name) || servicePort.MatchString(entry) {
			continue
		}
		unknown = append(unknown, unknownVariable{name, nearestSetting(name, known)})
	}
	return unknown
}

// maxEdits is the largest edit distance at which a name counts as a misspelling of another.
const maxEdits = 2

// isMisspelt reports whether the variable is at most maxEdits away from a known one. A short name may have fewer, so
// that DAPPLE_HOME does not pass for DAPPLE_HOST.
func (v unknownVariable) isMisspelt() bool {
	allowed := min(maxEdits, len(strings.TrimPrefix(v.name, variablePrefix))/3)
	return editsBetween(v.name, v.nearest) <= allowed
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
	return slices.MinFunc(known, func(a, b string) int { return editsBetween(name, a) - editsBetween(name, b) })
}

// editsBetween returns the edit distance of two names, whatever their case. Another order of the words counts as one edit.
func editsBetween(a, b string) int {
	a, b = strings.ToUpper(a), strings.ToUpper(b)
	return min(levenshtein.Distance(a, b, nil), 1+levenshtein.Distance(sortedWords(a), sortedWords(b), nil))
}

func sortedWords(name string) string {
	return strings.Join(slices.Sorted(strings.SplitSeq(name, "_")), "_")
}
