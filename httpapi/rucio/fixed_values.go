package rucio

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// didTypes and stateLetters are the values that clients send for the types of DIDs and the states of replicas.
var (
	didTypes     = []string{"DATASET", "CONTAINER", "FILE", "F"}
	stateLetters = []string{"A", "U", "C", "B", "D", "T"}
)

// If a request parameter has a fixed list of valid values, its value must match one of them exactly. Unknown
// values are refused, because ignoring them would silently change the response.

// OneOf returns CodeInvalidValue if value is not in the list. The message names the key and the
// list.
func OneOf(key, value string, list []string) error {
	if slices.Contains(list, value) {
		return nil
	}
	return command.Errorf(command.CodeInvalidValue, "'%s' must be one of %s, not '%.64s'", key, strings.Join(list, ", "), value)
}

// WithList adds the list of valid values to an error. It returns nil for nil.
func WithList(err error, list []string) error {
	if err == nil {
		return nil
	}
	return command.Errorf(command.CodeOf(err), "%s: the values are %s", strings.TrimRight(err.Error(), "."), strings.Join(list, ", "))
}
