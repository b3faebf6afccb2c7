package jsondiff

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// maxPairs is the maximum number of unmatched items per list that are compared pairwise. It bounds the
// work on very different lists.
const maxPairs = 20

// Item is the placeholder for any element of a JSON array in the path that locates a difference.
const Item = "[]"

// Difference is one place where two values differ.
type Difference struct {
	// Path locates the difference: it has the key for each JSON object on the way to it, and "[]" (Item) for each
	// array.
	Path []string
	// Why says what differs, with the values.
	Why string
}

// String returns the path and the description of the difference.
func (d Difference) String() string {
	return "$" + strings.Join(append([]string{""}, d.Path...), ".") + ": " + d.Why
}

// Rules say what counts as a difference. The zero value accepts only equal values.
type Rules struct {
	// Superset allows objects in got to have keys that want lacks.
	Superset bool
	// SameText reports whether the JSON string got is equivalent to the expected string want. If SameText is nil,
	// the strings must be equal.
	SameText func(want, got string) bool
}

// Compare returns the differences between two values decoded from JSON. For long lists, it returns only
// some of the differences.
func (r Rules) Compare(want, got any) []Difference { return r.compareValues(want, got, nil) }

func (r Rules) compareValues(want, got any, at []string) []Difference {
	switch want := want.(type) {
	case string:
		if text, ok := got.(string); ok && r.isSameText(want, text) {
			return nil
		}
		return newDifference(at, "got %#v, want %q", got, want)
	case map[string]any:
		if object, ok := got.(map[string]any); ok {
			return r.compareObjects(want, object, at)
		}
		return newDifference(at, "got %#v, want an object", got)
	case []any:
		if list, ok := got.([]any); ok {
			return r.compareLists(want, list, at)
		}
		return newDifference(at, "got %#v, want a list", got)
	default:
		if !reflect.DeepEqual(want, got) {
			return newDifference(at, "got %#v, want %#v", got, want)
		}
		return nil
	}
}

func newDifference(at []string, format string, values ...any) []Difference {
	return []Difference{{Path: slices.Clone(at), Why: fmt.Sprintf(format, values...)}}
}

func (r Rules) isSameText(want, got string) bool {
	return want == got || r.SameText != nil && r.SameText(want, got)
}

func (r Rules) compareObjects(want, got map[string]any, at []string) (all []Difference) {
	left := maps.Clone(got)
	for _, key := range slices.Sorted(maps.Keys(want)) {
		below := append(slices.Clip(at), key)
		found, ok := r.findKey(left, key)
		if !ok {
			all = append(all, newDifference(below, "missing")...)
			continue
		}
		all = append(all, r.compareValues(want[key], left[found], below)...)
		delete(left, found)
	}
	if !r.Superset {
		for _, key := range slices.Sorted(maps.Keys(left)) {
			all = append(all, newDifference(append(slices.Clip(at), key), "unexpected %#v", left[key])...)
		}
	}
	return all
}

// findKey looks for the key want in a JSON object. If it is absent, findKey returns a key that Rules.SameText
// accepts as equivalent.
func (r Rules) findKey(object map[string]any, want string) (string, bool) {
	if _, ok := object[want]; ok || r.SameText == nil {
		return want, ok
	}
	for key := range object {
		if r.SameText(want, key) {
			return key, true
		}
	}
	return "", false
}

func (r Rules) compareLists(want, got []any, at []string) (all []Difference) {
	at = append(slices.Clip(at), Item)
	if len(want) != len(got) {
		return newDifference(at, "%d items, want %d", len(got), len(want))
	}
	want, got = withoutEqual(want, got)
	if r.Superset || r.SameText != nil {
		want, got = r.withoutEquivalent(want, got)
	}
	for _, w := range want[:min(len(want), maxPairs)] {
		nearest, least := 0, []Difference(nil)
		for i, g := range got[:min(len(got), maxPairs)] {
			if found := r.compareValues(w, g, at); least == nil || len(found) < len(least) {
				nearest, least = i, found
			}
		}
		got = slices.Delete(got, nearest, nearest+1)
		all = append(all, least...)
	}
	return all
}

// withoutEquivalent compares two JSON arrays regardless of order, and returns the items of each that have no
// equivalent item in the other.
func (r Rules) withoutEquivalent(want, got []any) (restWant, restGot []any) {
	got = slices.Clone(got)
	for _, w := range want {
		i := slices.IndexFunc(got, func(g any) bool { return len(r.compareValues(w, g, nil)) == 0 })
		if i < 0 {
			restWant = append(restWant, w)
			continue
		}
		got = slices.Delete(got, i, i+1)
	}
	return restWant, got
}
