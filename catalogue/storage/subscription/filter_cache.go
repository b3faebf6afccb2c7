package subscription

import "sync"

// maxCached bounds the size of the cache of subscription filters: the bytes of their texts plus the instructions
// of their compiled patterns. A full cache is emptied.
const maxCached = 2_000_000

// filters caches parsed subscription filters by their text. It is separate from kv.ReferenceCache, the cache of
// accounts, scopes and RSEs, because any account can make a change that empties that cache.
var filters struct {
	sync.Mutex
	byText map[string]*Filter
	size   int
}

// cachedFilter parses a subscription filter by the rules of feature level 9 and later, and caches the result. The
// result is shared and must not be modified.
func cachedFilter(text string) (*Filter, error) {
	filters.Lock()
	defer filters.Unlock()
	if f, found := filters.byText[text]; found {
		return f, nil
	}
	f, err := ParseFilter(text, true)
	if err != nil {
		return nil, err
	}
	size := len(text) + f.size()
	if filters.byText == nil || filters.size+size > maxCached {
		filters.byText, filters.size = map[string]*Filter{}, 0
	}
	filters.byText[text] = f
	filters.size += size
	return f, nil
}
