package did

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// This file walks the attachments of DIDs, both the stored ones and those that a command is about to add.

// Neighbours visits the stored parents or children of a DID, until visit returns false.
type Neighbours func(ref kv.Ref, visit func(kv.Ref) (bool, error)) error

// Above returns all ancestors of a DID. scan visits a DID's stored parents. added holds, by DID, the parents to
// which the running command is about to attach it.
func Above(ref kv.Ref, added map[kv.Ref][]kv.Ref, scan Neighbours) (map[kv.Ref]bool, error) {
	all := map[kv.Ref]bool{}
	for work := []kv.Ref{ref}; len(work) > 0; {
		child := work[len(work)-1]
		work = work[:len(work)-1]
		direct := slices.Clone(added[child])
		err := scan(child, func(parent kv.Ref) (bool, error) {
			direct = append(direct, parent)
			return true, nil
		})
		if err != nil {
			return nil, err
		}
		for _, parent := range direct {
			if !all[parent] {
				all[parent] = true
				work = append(work, parent)
			}
		}
	}
	return all, nil
}

// CycleSearch looks for a cycle of attachments among collections, by following either parents or children. It
// visits every collection once.
type CycleSearch struct {
	// Visited counts the collections and stored attachments that the search has examined.
	Visited int

	// stored visits a collection's stored parents or children, depending on the direction of the search. added has
	// those that the running command is about to attach.
	stored Neighbours
	added  map[kv.Ref][]kv.Ref
	work   WorkLimit
	done   map[kv.Ref]bool // visited collections: false while on the current search path, true once finished
	path   []cycleStep
}

// NewCycleSearch returns a search that stops when it exceeds the limit work. stored visits the stored
// neighbours of a collection.
func NewCycleSearch(stored Neighbours, added map[kv.Ref][]kv.Ref, work WorkLimit) *CycleSearch {
	return &CycleSearch{stored: stored, added: added, work: work, done: map[kv.Ref]bool{}}
}

type cycleStep struct {
	ref  kv.Ref
	next []kv.Ref
}

// From searches from the collection start, and returns the collections of a cycle, or nil. told is false if the search
// reached its work limit without a result.
func (s *CycleSearch) From(start kv.Ref) (cycle map[kv.Ref]bool, told bool, err error) {
	told, err = s.enterCollection(start)
	for err == nil && told && len(s.path) > 0 {
		step := &s.path[len(s.path)-1]
		if len(step.next) == 0 {
			s.done[step.ref] = true
			s.path = s.path[:len(s.path)-1]
			continue
		}
		next := step.next[0]
		step.next = step.next[1:]
		if done, seen := s.done[next]; seen && !done {
			return s.cycleAt(next), true, nil
		}
		told, err = s.enterCollection(next)
	}
	return nil, told, err
}

func (s *CycleSearch) enterCollection(ref kv.Ref) (told bool, err error) {
	if _, seen := s.done[ref]; seen {
		return true, nil
	}
	s.done[ref] = false
	next := s.added[ref]
	next = next[:len(next):len(next)]
	told = s.work.Spend(ScanWork)
	if told {
		s.Visited++
		err = s.stored(ref, func(other kv.Ref) (bool, error) {
			s.Visited++
			told = s.work.Spend(1)
			next = append(next, other)
			return told, nil
		})
	}
	s.path = append(s.path, cycleStep{ref, next})
	return told, err
}

// cycleAt returns the collections on the current search path from ref to its end, which form the cycle.
func (s *CycleSearch) cycleAt(ref kv.Ref) map[kv.Ref]bool {
	cycle := map[kv.Ref]bool{}
	for i := len(s.path) - 1; i >= 0; i-- {
		cycle[s.path[i].ref] = true
		if s.path[i].ref == ref {
			break
		}
	}
	return cycle
}
