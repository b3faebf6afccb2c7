package subscription

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// MatchesUnset returns the built-in metadata keys for which a subscription filter also matches DIDs that have no
// value. Filters match such DIDs only since feature level 9. It returns nil for an invalid filter.
func MatchesUnset(filter string) []string {
	f, err := ParseFilter(filter, true)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.meta)), func(key string) bool {
		_, shown := did.FindShown(key)
		return !shown || !f.acceptsValue(key, pythonNone)
	})
}
