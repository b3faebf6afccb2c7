package subscription

import "sync"

// maxCached bounds the bytes of text plus the instructions of all cached filters. A full cache starts over.
const maxCached = 2_000_000

// filters caches filters by their text, which is all that they depend on. kv.ReferenceCache would not do, because every
// account can empty it.
var filters struct {
	sync.Mutex
	byText map[string]*Filter
	size   int
}

// cachedFilter is ParseFilter for the newest rules. Filters keep their compiled patterns, and must not be changed.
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
