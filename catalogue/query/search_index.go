package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
)

// indexTerms returns the metadata values to look up in the index: every matching DID has at least one of them. A
// search is an OR of groups of conditions. If any group has no condition on an indexed key, the index cannot serve
// the search, and indexTerms returns nil.
func (s *Search) indexTerms(v kv.View) (terms []metaindex.Term, err error) {
	for i := range s.groups {
		g := &s.groups[i]
		c, err := g.indexedCondition(v)
		if err != nil || c == nil {
			return nil, err
		}
		texts := []string{c.text}
		if c.quoted {
			texts = append(texts, c.exact)
		}
		for _, t := range g.types {
			for _, text := range texts {
				if term := did.SearchTerm(c.key, text, t); !slices.Contains(terms, term) {
					terms = append(terms, term)
				}
			}
		}
	}
	return terms, nil
}

// sourceOf returns a scan over the DIDs that have any of the given metadata values (terms), using the metadata
// index. If terms is nil, the scan covers all DIDs.
func sourceOf(terms []metaindex.Term) kv.Source {
	if terms == nil {
		return kv.View.Scan
	}
	return metaindex.Lookup{Terms: terms}.Scan
}

// indexedCondition returns a search condition of the group that the metadata index can serve: a test for equality
// on an indexed metadata key. It prefers a condition on the GUID, and returns nil if there is none.
func (g *conditionGroup) indexedCondition(v kv.View) (best *condition, err error) {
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
