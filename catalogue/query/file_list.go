package query

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/command"
)

// AllFiles returns all files that have replicas, in order. It reads every DID. A record is valid until the next iteration.
func AllFiles(v kv.View) iter.Seq2[did.Named, error] {
	return kv.Rows(func(yield func(did.Named) bool) error {
		return eachFile(v, recordsFrom(v, kv.View.Scan), func(f did.Named, _ kv.Ref) (bool, error) { return yield(f), nil })
	})
}

// FilesAtRSEs returns the files that have a replica at one of the RSEs, in order. While the index by RSE is still
// being built, it also returns files whose replicas are all elsewhere, so the caller must filter. A record is
// valid until the next iteration.
func FilesAtRSEs(v kv.View, rses []uint32) iter.Seq2[did.Named, error] {
	return kv.Rows(func(yield func(did.Named) bool) error {
		return eachFile(v, recordsAt(v, rses...), func(f did.Named, _ kv.Ref) (bool, error) { return yield(f), nil })
	})
}

// recordsAt returns the DIDs that may have a replica at one of the RSEs. It skips empty RSEs, so these cause no scan
// even while the index by RSE is incomplete.
func recordsAt(v kv.View, rses ...uint32) iter.Seq2[foundDID, error] {
	return recordsFrom(v, func(v kv.View, low, high []byte, visit func(key, value []byte) (bool, error)) error {
		var holding []uint32
		for _, id := range rses {
			counters, err := rse.GetCounters(v, id)
			if err != nil {
				return err
			}
			if counters.Total().Files > 0 {
				holding = append(holding, id)
			}
		}
		return rseindex.Source(holding)(v, low, high, visit)
	})
}

// recordsFrom returns the DID records that the given scan function yields when it is run over all scopes.
func recordsFrom(v kv.View, source kv.Source) iter.Seq2[foundDID, error] {
	return recordsIn(v, source, []byte{kv.TableDID}, []byte{kv.TableDID + 1})
}

// FileInDatasets is a file with the datasets that it is attached to.
type FileInDatasets struct {
	did.Named
	Datasets []did.FullName
}

// AllFilesInDatasets returns the same files as AllFiles, with their datasets.
func AllFilesInDatasets(v kv.View) iter.Seq2[*FileInDatasets, error] {
	return filesInDatasets(v, []byte{kv.TableDID}, []byte{kv.TableParent})
}

// FilesInDatasetsOf is like AllFilesInDatasets, but reads only the files of some scopes.
func FilesInDatasetsOf(v kv.View, scopes []string) iter.Seq2[*FileInDatasets, error] {
	return kv.Rows(func(yield func(*FileInDatasets) bool) error {
		for _, name := range scopes {
			scope, err := account.GetScope(v, name)
			if err != nil {
				return err
			}
			for f, err := range filesInDatasets(v, kv.IDKey(kv.TableDID, scope.ID), kv.IDKey(kv.TableParent, scope.ID)) {
				if err != nil || !yield(f) {
					return err
				}
			}
		}
		return nil
	})
}

// filesInDatasets returns the files whose keys have a prefix. parentPrefix selects the same files in the index of parents.
func filesInDatasets(v kv.View, prefix, parentPrefix []byte) iter.Seq2[*FileInDatasets, error] {
	return kv.Rows(func(yield func(*FileInDatasets) bool) error {
		parents, err := newParentCursor(v, parentPrefix)
		if err != nil {
			return err
		}
		defer parents.stop()
		row := &FileInDatasets{}
		return eachFile(v, recordsIn(v, kv.View.Scan, prefix, kv.PrefixEnd(prefix)), func(f did.Named, ref kv.Ref) (bool, error) {
			row.Named = f
			row.Datasets, err = parents.appendParents(ref, f.DID, row.Datasets[:0])
			return err == nil && yield(row), err
		})
	})
}

func eachFile(v kv.View, records iter.Seq2[foundDID, error], visit func(f did.Named, ref kv.Ref) (more bool, err error)) error {
	names := kv.ScopeNames{}
	for d, err := range records {
		if err != nil {
			return err
		}
		if d.Type != command.TypeFile || len(d.Replicas) == 0 {
			continue
		}
		name, err := did.NameOf(v, names, d.ref)
		if err != nil {
			return err
		}
		if more, err := visit(did.Named{FullName: name, DID: d.DID}, d.ref); err != nil || !more {
			return err
		}
	}
	return nil
}

// parentCursor finds the parents of DIDs that are visited in ascending order. It scans kv.TableParent once in
// step with them, because a scan per DID would be much slower.
type parentCursor struct {
	v      kv.View
	names  kv.ScopeNames
	hiding did.HiddenCollections
	refs   []kv.Ref // the parents of the current DID

	next func() (childParent, error, bool)
	stop func()
	at   childParent // the next entry of kv.TableParent that has not been consumed
	more bool
}

// childParent is a DID and a collection that it is attached to: a decoded key of the index of parents.
type childParent struct{ child, parent kv.Ref }

func parseChildParent(key, _ []byte) (p childParent, err error) {
	child, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return p, err
	}
	parent, err := kv.ParseRef(rest)
	return childParent{child, parent}, err
}

func newParentCursor(v kv.View, low []byte) (*parentCursor, error) {
	hiding, err := did.FindHidden(v)
	if err != nil {
		return nil, err
	}
	c := &parentCursor{v: v, names: kv.ScopeNames{}, hiding: hiding}
	c.next, c.stop = iter.Pull2(kv.Records(v, low, kv.PrefixEnd(low), parseChildParent))
	if err := c.advance(); err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

func (c *parentCursor) advance() (err error) {
	c.at, err, c.more = c.next()
	return err
}

// appendParents appends the names of the parents of a DID, whose record is d. The parent that d itself names comes
// first, then those from the index of parents.
func (c *parentCursor) appendParents(ref kv.Ref, d *did.DID, names []did.FullName) ([]did.FullName, error) {
	c.refs = c.refs[:0]
	if len(d.Home) > 0 {
		home, err := kv.ParseRef(d.Home)
		if err != nil {
			return names, err
		}
		c.refs = append(c.refs, home)
	}
	for c.more {
		order := did.CompareRefs(c.at.child, ref)
		if order > 0 {
			break
		}
		if order == 0 {
			c.refs = append(c.refs, c.at.parent)
		}
		if err := c.advance(); err != nil {
			return names, err
		}
	}
	slices.SortFunc(c.refs, did.CompareRefs)
	for _, parent := range c.refs {
		hidden, err := c.isHidden(parent)
		if err != nil {
			return names, err
		}
		if hidden {
			continue
		}
		name, err := did.NameOf(c.v, c.names, parent)
		if err != nil {
			return names, err
		}
		names = append(names, name)
	}
	return names, nil
}

func (c *parentCursor) isHidden(collection kv.Ref) (bool, error) {
	if !c.hiding.Any {
		return false, nil
	}
	d, err := did.MustLoad(c.v, collection)
	return err == nil && d.Hidden, err
}
