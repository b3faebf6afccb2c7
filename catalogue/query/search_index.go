package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/internal/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// terms returns terms of the metadata index of which each DID that the search finds has one, or nil if a group has no
// condition that the index can answer.
func (s *Search) terms(v kv.View) (terms []metaindex.Term, err error) {
	for i := range s.groups {
		g := &s.groups[i]
		c, err := g.indexed(v)
		if err != nil || c == nil {
			return nil, err
		}
		for _, t := range g.types {
			if term := did.SearchTerm(c.key, c.text, t); !slices.Contains(terms, term) {
				terms = append(terms, term)
			}
		}
	}
	return terms, nil
}

// sourceOf returns a scan of DIDs that skips those without any of the terms, or none if there are no terms.
func sourceOf(terms []metaindex.Term) kv.Source {
	if terms == nil {
		return kv.View.Scan
	}
	return func(v kv.View, low, high []byte, visit func(key, value []byte) (bool, error)) error {
		return metaindex.Scan(v, terms, low, high, visit)
	}
}

// indexed returns a condition that asks for one value of a key with an index, or nil. It prefers the GUID.
func (g *conditionGroup) indexed(v kv.View) (best *condition, err error) {
	for i := range g.conditions {
		c := &g.conditions[i]
		if c.operator != opEqual || c.wild || c.none || isName(c.key) || best != nil && c.key != keyGUID {
			continue
		}
		if has, err := metaindex.Has(v, c.key); err != nil {
			return nil, err
		} else if has {
			best = c
		}
	}
	return best, nil
}
