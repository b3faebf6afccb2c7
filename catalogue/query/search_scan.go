package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// searchCheckInterval is the number of DIDs that a search examines between two calls of the callback proceed, with
// which the caller can abort the search.
const searchCheckInterval = 1024

// scanCandidates visits the DIDs of a scope that may match the search, in order. It skips hidden collections, which
// are being removed or restored. It filters by type and name before it decodes a record. A search for collections
// reads no files, and a search for an indexed value reads only the DIDs in the index.
func (s *Search) scanCandidates(v kv.View, scope uint32, proceed func() error, visit func(ref kv.Ref, d *did.DID) (more bool, err error)) error {
	d, read := &did.DID{}, 0
	// next counts one DID, and reports whether the scan continues. Every searchCheckInterval DIDs, it calls
	// proceed, with which the caller can abort the search.
	next := func() (more bool, err error) {
		if read++; read%searchCheckInterval == 0 {
			err = proceed()
		}
		return err == nil, err
	}
	indexed, err := did.HasCollectionIndex(v)
	if err != nil {
		return err
	}
	terms, err := s.indexTerms(v)
	if err != nil {
		return err
	}
	if terms == nil && indexed && !s.findsType(command.TypeFile) {
		low, high := s.keyRange(kv.TableCollection, scope)
		return v.Scan(low, high, func(key, value []byte) (bool, error) {
			ref, t, err := did.ParseCollection(key, value)
			if err != nil {
				return false, err
			}
			if !s.mayFind(t, ref.Name) {
				return next()
			}
			found, err := did.LoadInto(v, ref, d)
			if err != nil {
				return false, err
			}
			if found && !d.Hidden {
				if more, err := visit(ref, d); err != nil || !more {
					return false, err
				}
			}
			return next()
		})
	}
	low, high := s.keyRange(kv.TableDID, scope)
	return kv.ScanFrom(v, sourceOf(terms), low, high, func(key, value []byte) (bool, error) {
		ref, err := kv.ParseRef(key[1:])
		if err != nil {
			return false, err
		}
		if !s.mayFind(did.TypeOf(value), ref.Name) {
			return next()
		}
		if err := did.ParseRecordInto(d, value); err != nil {
			return false, kv.RecordError(err, "DID", ref.Name)
		}
		if !d.Hidden {
			if more, err := visit(ref, d); err != nil || !more {
				return false, err
			}
		}
		return next()
	})
}

// findsType reports whether the search can find DIDs of a type.
func (s *Search) findsType(t command.DIDType) bool {
	return slices.ContainsFunc(s.groups, func(g conditionGroup) bool { return slices.Contains(g.types, t) })
}

// mayFind reports whether a DID with this type and name can match the search. A search has alternative groups of
// conditions, and the type and name must satisfy at least one group.
func (s *Search) mayFind(t command.DIDType, name string) bool {
	for i := range s.groups {
		if g := &s.groups[i]; slices.Contains(g.types, t) && g.fitsName(name) {
			return true
		}
	}
	return false
}

func (g *conditionGroup) fitsName(name string) bool {
	for i := range g.conditions {
		if c := &g.conditions[i]; c.key == "name" && !c.any && !c.none && !c.holdsText(name) {
			return false
		}
	}
	return true
}

// keyRange returns the range of keys in which the search can find DIDs, in a table that is ordered by scope and name.
func (s *Search) keyRange(table byte, scope uint32) (low, high []byte) {
	low = kv.IDKey(table, scope)
	high = kv.PrefixEnd(low)
	if len(s.groups) != 1 {
		return low, high
	}
	for _, c := range s.groups[0].conditions {
		if c.key != "name" || c.operator != opEqual || c.none {
			continue
		}
		prefix, _, wild := c.cutWildcard(c.text)
		low = append(low, prefix...)
		if wild {
			return low, kv.PrefixEnd(low)
		}
		return low, append(slices.Clone(low), 0)
	}
	return low, high
}
