// Package ruleends finds the time until which each rule covers a file. Replica lists and the purge of a trash entry
// both use it, so they agree on which rules last. Its work grows with the collections above the file, so apply must
// not use it.
package ruleends

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
)

// Never is the end of a rule that has no lifetime, and covers a file through DIDs that have none.
const Never = math.MaxInt64

// maxCached bounds the memory of a Search, which drops its cache once that has this many collections and rules.
const maxCached = 100_000

// Ends has, by rule number, the log time until which each rule covers a DID.
type Ends map[uint64]int64

// Search finds the Ends of files in one view.
type Search struct {
	v kv.View
	// collections caches the Ends of collections. cached counts its entries and their rules.
	collections map[kv.Ref]Ends
	cached      int
}

// NewSearch returns a Search with an empty cache.
func NewSearch(v kv.View) *Search { return &Search{v: v, collections: map[kv.Ref]Ends{}} }

// Find returns the rules of a file and of the collections above it, except those that are being removed. If a rule
// covers the file by several ways, the longest-lasting way counts. The caller may change the result.
func (s *Search) Find(ref kv.Ref, d *did.DID) (Ends, error) {
	if s.cached > maxCached {
		*s = *NewSearch(s.v)
	}
	return s.findEnds(ref, d)
}

func (s *Search) findEnds(ref kv.Ref, d *did.DID) (Ends, error) {
	ends, err := s.findOwnEnds(ref, d)
	if err != nil {
		return nil, err
	}
	parents, err := did.ListParents(s.v, ref, d)
	if err != nil {
		return nil, err
	}
	for _, parent := range parents {
		above, err := s.findCollectionEnds(parent)
		if err != nil {
			return nil, err
		}
		for number, end := range above {
			ends[number] = max(ends[number], end)
		}
	}
	if len(ends) == 0 {
		return ends, nil
	}
	meta, err := did.LoadMetadata(s.v, ref, d)
	if err != nil {
		return nil, err
	}
	expiry, expires, err := did.ExpiryOf(meta)
	if expires {
		for number, end := range ends {
			ends[number] = min(end, expiry)
		}
	}
	return ends, err
}

// findOwnEnds returns the rules of a DID itself, with their own expiry times.
func (s *Search) findOwnEnds(ref kv.Ref, d *did.DID) (Ends, error) {
	ends := Ends{}
	if !d.Ruled {
		return ends, nil
	}
	for r, err := range rule.OfDID(s.v, ref) {
		if err != nil {
			return nil, err
		}
		switch {
		case r.Ending:
		case r.Expires == 0:
			ends[r.Number] = Never
		default:
			ends[r.Number] = r.Expires
		}
	}
	return ends, nil
}

func (s *Search) findCollectionEnds(ref kv.Ref) (Ends, error) {
	if ends, known := s.collections[ref]; known {
		return ends, nil
	}
	d, found, err := did.Load(s.v, ref)
	if err != nil {
		return nil, err
	}
	ends := Ends{}
	if found && !d.Hidden {
		if ends, err = s.findEnds(ref, d); err != nil {
			return nil, err
		}
	}
	s.collections[ref] = ends
	s.cached += 1 + len(ends)
	return ends, nil
}
