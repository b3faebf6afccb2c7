package subscription

import "sync"

// maxCached bounds the cache's size: the bytes of text plus the instructions of all filters. A full cache is emptied.
const maxCached = 2_000_000

// filters caches parsed filters by their text. kv.ReferenceCache is not used, because any account can cause it to be emptied.
var filters struct {
	sync.Mutex
	byText map[string]*Filter
	size   int
}

// cachedFilter is a cached ParseFilter with level9 set. The result is shared and must not be modified.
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
