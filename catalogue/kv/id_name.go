package kv

import (
	"fmt"
)

// AccountName returns the name of the account with the given id. It returns ErrRecord if the id is unknown.
func AccountName(v View, id uint32) (string, error) { return nameOf(v, TableAccountID, "account", id) }

// ScopeName returns the name of the scope with the given id. It returns ErrRecord if the id is unknown.
func ScopeName(v View, id uint32) (string, error) {
	return Cached(CacheOf(v), CacheScopeNames, id, func() (string, error) { return nameOf(v, TableScopeID, "scope", id) })
}

func nameOf(v View, table byte, what string, id uint32) (string, error) {
	b, found, err := v.Get(IDKey(table, id))
	if err == nil && !found {
		err = fmt.Errorf("%w: no %s has number %d", ErrRecord, what, id)
	}
	return string(b), err
}

// ScopeNames caches the names of scopes for one query. It is not safe for concurrent use.
type ScopeNames map[uint32]string

// Name returns the name of the scope with the given id. It reads the name from v on first use, and caches it.
func (s ScopeNames) Name(v View, id uint32) (string, error) {
	if name, ok := s[id]; ok {
		return name, nil
	}
	name, err := ScopeName(v, id)
	if err != nil {
		return "", fmt.Errorf("scope %d: %w", id, err)
	}
	s[id] = name
	return name, nil
}
