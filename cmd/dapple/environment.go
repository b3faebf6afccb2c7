package main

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

// rootPasswordVariable holds the password of root's first identity. No flag stands for it: the
// flags of a process can be seen by every user of the host.
const rootPasswordVariable = "DAPPLE_ROOT_PASSWORD"

// joinTokenVariable holds the token with which the node joins a cluster. No flag stands for it
// either.
const joinTokenVariable = "DAPPLE_JOIN_TOKEN"

// Kubernetes gives every container the addresses of the services of its namespace:
// DAPPLE_SERVICE_HOST, DAPPLE_SERVICE_PORT, DAPPLE_SERVICE_PORT_<NAME>, DAPPLE_PORT and
// DAPPLE_PORT_<NUMBER>_<PROTOCOL> with three more for a service named dapple, and the same with
// DAPPLE_<REST> for a service named dapple-<rest>.
var (
	serviceVariable = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`)
	servicePort     = regexp.MustCompile(`^DAPPLE(_[A-Z0-9_]+)?_PORT=(tcp|udp|sctp)://`)
)

// variableWarnings returns the unknownVariables of this process. The parser may have only one
// command; the others are built only if that one does not know a variable.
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

// unknownVariables returns a line for each variable with this program's prefix that no flag of any
// command has: it may be a misspelt setting. environ is a list of NAME=VALUE.
// Variables of other commands are let through, since commands may share an environment, and so is
// what Kubernetes sets for its services.
func unknownVariables(model *kong.Node, environ []string) (lines []string) {
	known, all := variables(model)
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, variablePrefix) || slices.Contains(all, name) ||
			serviceVariable.MatchString(name) || servicePort.MatchString(entry) {
			continue
		}
		lines = append(lines, fmt.Sprintf("unknown environment variable %s; the most similar setting is %s", name, nearest(name, known)))
	}
	return lines
}

// variables returns the variables of all flags as they are documented, and those with the spellings
// of earlier versions.
func variables(model *kong.Node) (known, all []string) {
	known, all = []string{rootPasswordVariable, joinTokenVariable}, []string{rootPasswordVariable, joinTokenVariable}
	var visit func(*kong.Node)
	visit = func(node *kong.Node) {
		for _, flag := range node.Flags {
			if len(flag.Tag.Envs) > 0 {
				known, all = append(known, flag.Tag.Envs[0]), append(all, flag.Tag.Envs...)
			}
		}
		for _, child := range node.Children {
			visit(child)
		}
	}
	visit(model)
	return known, all
}

// nearest returns the one of known, which is not empty, that a misspelt name most likely means.
func nearest(name string, known []string) string {
	distance := func(other string) int {
		return min(levenshtein.Distance(name, other, nil), 1+levenshtein.Distance(sortedWords(name), sortedWords(other), nil))
	}
	return slices.MinFunc(known, func(a, b string) int { return distance(a) - distance(b) })
}

func sortedWords(name string) string {
	return strings.Join(slices.Sorted(strings.SplitSeq(name, "_")), "_")
}
