package query

import (
	"maps"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
)

// This file finds the time until which each rule covers a file. Its work grows with the collections above the
// file, so apply must not use it.

// NeverEnds is the end of a rule that has no lifetime, and covers a file through DIDs that have none.
const NeverEnds = math.MaxInt64

// maxCached bounds the memory of a Search, which drops its cache once that has this many collections, rules and parents.
const maxCached = 100_000

// RuleEnd has the log times until which a rule covers a DID.
type RuleEnd struct {
	// Any counts every way from the DID to the rule. Safe counts only the ways through trusted scopes, and is 0 without one.
	Any, Safe int64
}

func (e RuleEnd) earlier(other RuleEnd) RuleEnd {
	return RuleEnd{min(e.Any, other.Any), min(e.Safe, other.Safe)}
}

func (e RuleEnd) later(other RuleEnd) RuleEnd {
	return RuleEnd{max(e.Any, other.Any), max(e.Safe, other.Safe)}
}

// RuleEnds has the End of each rule, by rule number.
type RuleEnds map[uint64]RuleEnd

// RuleOwners are the numbers of a file's scope and of its account.
type RuleOwners struct{ Scope, Account uint32 }

// RuleTrust reports whether a file may rely on the collections of a scope, whose owner can empty or delete them.
type RuleTrust func(file RuleOwners, scope uint32) (bool, error)

// collection holds the facts of one collection, and nothing of the collections above it.
type collection struct {
	rules   RuleEnds
	expiry  int64
	parents []kv.Ref
}

// RuleEndSearch finds the Ends of files in one view.
type RuleEndSearch struct {
	v      kv.View
	trusts RuleTrust
	// collections is a cache. cached counts its entries, with their rules and parents.
	collections map[kv.Ref]*collection
	cached      int
	// inherited is the result of the latest walk, for owners and parents. The files of a dataset usually share it.
	owners    RuleOwners
	parents   []kv.Ref
	inherited RuleEnds
}

// NewRuleEndSearch returns a Search with an empty cache.
func NewRuleEndSearch(v kv.View, trusts RuleTrust) *RuleEndSearch {
	return &RuleEndSearch{v: v, trusts: trusts, collections: map[kv.Ref]*collection{}}
}

// Find returns the rules of a file and of the collections above it, except those that are being removed. If a rule
// covers the file by several ways, the longest-lasting way counts. The caller may change the result.
func (s *RuleEndSearch) Find(ref kv.Ref, d *did.DID) (RuleEnds, error) {
	ends, err := s.findOwnEnds(ref, d)
	if err != nil {
		return nil, err
	}
	parents, err := did.ListParents(s.v, ref, d)
	if err != nil {
		return nil, err
	}
	if owners := (RuleOwners{ref.Scope, d.Account}); owners != s.owners || !slices.Equal(parents, s.parents) {
		inherited, err := s.findInheritedEnds(owners, parents)
		if err != nil {
			return nil, err
		}
		s.owners, s.parents, s.inherited = owners, parents, inherited
	}
	maps.Copy(ends, s.inherited)
	if len(ends) == 0 {
		return ends, nil
	}
	expiry, err := s.findExpiry(ref, d)
	if err != nil {
		return nil, err
	}
	for number, end := range ends {
		ends[number] = end.earlier(RuleEnd{expiry, expiry})
	}
	return ends, nil
}

// findInheritedEnds returns the rules of a file's parents and of the collections above them.
func (s *RuleEndSearch) findInheritedEnds(file RuleOwners, parents []kv.Ref) (RuleEnds, error) {
	if s.cached > maxCached {
		*s = *NewRuleEndSearch(s.v, s.trusts)
	}
	order, err := s.appendTopDown(nil, parents, map[kv.Ref]bool{})
	if err != nil {
		return nil, err
	}
	// reached has the time until which some way leads from the file to each collection.
	reached := make(map[kv.Ref]RuleEnd, len(order))
	for _, parent := range parents {
		reached[parent] = RuleEnd{NeverEnds, NeverEnds}
	}
	ends := RuleEnds{}
	for _, ref := range slices.Backward(order) {
		c := s.collections[ref]
		until := reached[ref].earlier(RuleEnd{c.expiry, c.expiry})
		switch trusted, err := s.trusts(file, ref.Scope); {
		case err != nil:
			return nil, err
		case !trusted:
			until.Safe = 0
		}
		for number, end := range c.rules {
			ends[number] = end.earlier(until)
		}
		for _, parent := range c.parents {
			reached[parent] = reached[parent].later(until)
		}
	}
	return ends, nil
}

// appendTopDown appends refs and the collections above them, each once and after all its parents, and caches them.
func (s *RuleEndSearch) appendTopDown(order, refs []kv.Ref, seen map[kv.Ref]bool) (_ []kv.Ref, err error) {
	for _, ref := range refs {
		if seen[ref] {
			continue
		}
		seen[ref] = true
		c := s.collections[ref]
		if c == nil {
			if c, err = s.loadCollection(ref); err != nil {
				return nil, err
			}
			s.collections[ref] = c
			s.cached += 1 + len(c.rules) + len(c.parents)
		}
		if order, err = s.appendTopDown(order, c.parents, seen); err != nil {
			return nil, err
		}
		order = append(order, ref)
	}
	return order, nil
}

// loadCollection reads a collection. One that is missing or hidden has neither rules nor parents.
func (s *RuleEndSearch) loadCollection(ref kv.Ref) (*collection, error) {
	d, found, err := did.Load(s.v, ref)
	if err != nil {
		return nil, err
	}
	c := &collection{}
	if !found || d.Hidden {
		return c, nil
	}
	if c.rules, err = s.findOwnEnds(ref, d); err != nil {
		return nil, err
	}
	if c.expiry, err = s.findExpiry(ref, d); err != nil {
		return nil, err
	}
	c.parents, err = did.ListParents(s.v, ref, d)
	return c, err
}

// findOwnEnds returns the rules of a DID itself, with their own expiry times.
func (s *RuleEndSearch) findOwnEnds(ref kv.Ref, d *did.DID) (RuleEnds, error) {
	ends := RuleEnds{}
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
			ends[r.Number] = RuleEnd{NeverEnds, NeverEnds}
		default:
			ends[r.Number] = RuleEnd{r.Expires, r.Expires}
		}
	}
	return ends, nil
}

// findExpiry returns the end of a DID's lifetime, or Never.
func (s *RuleEndSearch) findExpiry(ref kv.Ref, d *did.DID) (int64, error) {
	meta, err := did.LoadMetadata(s.v, ref, d)
	if err != nil {
		return 0, err
	}
	expiry, expires, err := did.ExpiryOf(meta)
	if !expires {
		return NeverEnds, err
	}
	return expiry, err
}
