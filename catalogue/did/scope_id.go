package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// ScopeIDs caches the numbers of scopes by name for one command. It is not safe for concurrent use.
type ScopeIDs struct {
	last  string
	id    uint32
	known map[string]uint32
}

// Find returns the number of a scope, or false if it does not exist.
func (s *ScopeIDs) Find(v kv.View, name string) (uint32, bool, error) {
	if name == s.last && s.id != 0 {
		return s.id, true, nil
	}
	id, found := s.known[name]
	if !found {
		var err error
		if id, found, err = account.FindScopeID(v, name); err != nil || !found {
			return 0, false, err
		}
	}
	if s.id != 0 { // allocate the cache's map only for a second scope: most commands and queries look up just one
		if s.known == nil {
			s.known = map[string]uint32{}
		}
		s.known[s.last] = s.id
	}
	s.last, s.id = name, id
	return id, true, nil
}
