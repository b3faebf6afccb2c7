package rucio

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/typo"
)

// IsPrivateName reports whether a query parameter or key belongs to the client, as a comment or a cache buster does.
func IsPrivateName(name string) bool { return strings.HasPrefix(name, "_") }

// FirstUnknown returns the alphabetically first of names that is neither private nor in one of the lists.
func FirstUnknown(names iter.Seq[string], lists ...[]string) (first string, found bool) {
	for name := range names {
		isKnown := slices.ContainsFunc(lists, func(list []string) bool { return slices.Contains(list, name) })
		if isKnown || IsPrivateName(name) {
			continue
		}
		if !found || name < first {
			first, found = name, true
		}
	}
	return first, found
}

// TopKeys yields the keys of a JSON object, without decoding its values. It yields nothing for another value, and stops
// at an error of syntax.
func TopKeys(raw []byte) iter.Seq[string] {
	return func(yield func(string) bool) {
		scanner := jsonScanner{b: raw}
		if scanner.peekByte() != '{' {
			return
		}

		_ = scanner.readObject(func(key []byte) error {
			if !yield(string(key)) {
				return scanner.fail()
			}
			return scanner.skipValue()
		})
	}
}

// SuggestName returns the advice for an unknown name: the known name that it resembles, or else all known names.
func SuggestName(name string, known []string) string {
	if len(known) == 0 {
		return "leave it out"
	}
	if nearest := cmp.Or(typo.Nearest(name, known), nearestByPart(name, known)); nearest != "" {
		return "the nearest known name is '" + nearest + "'"
	}
	return "the known names are " + strings.Join(slices.Sorted(slices.Values(known)), ", ")
}

// nearestByPart returns the shortest known name that contains name, as rse_expression does for rse, or "".
func nearestByPart(name string, known []string) (nearest string) {
	const shortestPart = 3
	if len(name) < shortestPart {
		return ""
	}

	name = strings.ToLower(name)
	for _, other := range known {
		isShorter := nearest == "" || len(other) < len(nearest)
		if isShorter && strings.Contains(other, name) {
			nearest = other
		}
	}
	return nearest
}
