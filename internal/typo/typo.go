// Package typo suggests the intended name for a mistyped one, for the command line and the web console.
package typo

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/agext/levenshtein"
)

// Nearest returns the element of names with the smallest edit distance from name, ignoring case. It
// returns "" if name is among them, or if every distance exceeds a third of the length of name.
func Nearest(name string, names []string) string {
	if slices.Contains(names, name) {
		return ""
	}
	name = strings.ToLower(name)
	length := utf8.RuneCountInString(name)
	nearest, limit := "", length/3
	for _, other := range names {
		// The edit distance is at least the difference in length, so a very long input needs no comparison.
		if length-len(other) > limit {
			continue
		}
		if distance := levenshtein.Distance(name, strings.ToLower(other), nil); distance <= limit {
			nearest, limit = other, distance-1
		}
	}
	return nearest
}
