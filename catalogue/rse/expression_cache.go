package rse

import "sync"

// selections caches which RSEs expressions select. It is part of a kv.ReferenceCache, so it lasts until an
// RSE changes.
type selections struct {
	mu     sync.Mutex
	byText map[string][]*RSE
}

// maxSelections bounds how many expressions are cached. A full cache is cleared.
const maxSelections = 256

// getOrResolve returns the RSEs that an expression selects. On a miss it calls resolve.
func (s *selections) getOrResolve(text string, resolve func() ([]*RSE, error)) ([]*RSE, error) {
	s.mu.Lock()
	selected, found := s.byText[text]
	s.mu.Unlock()
	if found {
		return selected, nil
	}
	selected, err := resolve()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byText == nil || len(s.byText) >= maxSelections {
		s.byText = map[string][]*RSE{}
	}
	s.byText[text] = selected
	return selected, nil
}
