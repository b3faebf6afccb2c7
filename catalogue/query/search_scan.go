package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// searchPause is the number of DIDs that a search examines between two calls of proceed.
const searchPause = 1024

// scan visits the DIDs of a scope that the search may find, in order, except for hidden ones. Type and name exclude
// most others before their records are decoded. A search for collections reads no files, and one for a value with an
// index reads only the DIDs that the index names.
func (s *Search) scan(v kv.View, scope uint32, proceed func() error, visit func(ref kv.Ref, d *did.DID) (more bool, err error)) error {
	d, read := &did.DID{}, 0
	// next goes on to the next DID, unless the search is to end.
	next := func() (more bool, err error) {
		if read++; read%searchPause == 0 {
			err = proceed()
		}
		return err == nil, err
	}
	indexed, err := did.HasCollectionIndex(v)
	if err != nil {
		return err
	}
	terms, err := s.terms(v)
	if err != nil {
		return err
	}
	if terms == nil && indexed && !s.wants(command.TypeFile) {
		low, high := s.bounds(kv.TableCollection, scope)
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
	low, high := s.bounds(kv.TableDID, scope)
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

// wants reports whether the search can find DIDs of a type.
func (s *Search) wants(t command.DIDType) bool {
	return slices.ContainsFunc(s.groups, func(g conditionGroup) bool { return slices.Contains(g.types, t) })
}

// mayFind reports whether a DID with a type and name satisfies what the search says about these.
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

// bounds returns the range of keys of a table by scope and name in which the search can find DIDs.
func (s *Search) bounds(table byte, scope uint32) (low, high []byte) {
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
