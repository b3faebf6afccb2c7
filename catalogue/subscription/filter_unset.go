package subscription

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
)

// MatchesUnset returns the keys under which a filter accepts a field without a value, as it does only
// since kv.Level9. A filter that cannot be read has none.
func MatchesUnset(filter string) []string {
	f, err := ParseFilter(filter, true)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.meta)), func(key string) bool {
		_, shown := did.FindShown(key)
		return !shown || !f.wants(key, unset)
	})
}
