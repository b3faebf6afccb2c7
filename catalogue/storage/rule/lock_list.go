package rule

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// Lock is the lock of a rule on a replica.
type Lock struct {
	File  kv.Ref
	RSE   uint32
	State command.LockState
}

// Locks returns each lock of a rule on a replica once. It reads all files below the rule's DID, because only
// the replicas record their locks. Its memory use does not grow with the number of files.
func Locks(v kv.View, r *Rule) iter.Seq2[Lock, error] {
	return LocksWithin(v, r, func() bool { return true })
}

// LocksWithin returns each lock that a rule holds on a replica. It calls within before it reads each file, and
// stops early if within returns false.
func LocksWithin(v kv.View, r *Rule, within func() bool) iter.Seq2[Lock, error] {
	return kv.Rows(func(yield func(Lock) bool) error {
		return visitFiles(v, r, within, func(ref kv.Ref, d *did.DID) bool { return r.yieldLocks(ref, d, yield) })
	})
}

// visitFiles calls visit once for each file below a rule's DID. It stops early if visit returns false, or if
// within, the caller's check of whether to keep reading, does.
func visitFiles(v kv.View, r *Rule, within func() bool, visit func(ref kv.Ref, d *did.DID) bool) error {
	w := &lockWalk{v: v, rule: r, above: did.Ancestors{View: v}, file: &did.DID{}, within: within, visit: visit}
	if r.Type != command.TypeFile {
		_, err := w.visitChildren(r.DID)
		return err
	}
	found, err := did.LoadInto(v, r.DID, w.file)
	if err == nil && found {
		visit(r.DID, w.file)
	}
	return err
}

// lockWalk visits the files below a rule's DID. It scans a collection's children from within the scan of that
// collection's parent. This nesting lets a paginated list of locks resume where its previous page ended.
type lockWalk struct {
	v      kv.View
	rule   *Rule
	above  did.Ancestors
	file   *did.DID // reused for each file record
	within func() bool
	visit  func(ref kv.Ref, d *did.DID) bool
}

func (w *lockWalk) visitChildren(parent kv.Ref) (more bool, err error) {
	for child, err := range did.ChildRefs(w.v, parent) {
		if err != nil {
			return false, err
		}
		d := w.file
		if child.Type != command.TypeFile {
			d = &did.DID{}
		} else if !w.within() {
			return false, nil
		}
		found, err := did.LoadInto(w.v, child.Ref, d)
		if err != nil {
			return false, err
		}
		if !found {
			continue
		}
		first, err := w.isFirstParent(child.Ref, d, parent)
		if err != nil {
			return false, err
		}
		if !first {
			continue
		}
		if child.Type == command.TypeFile {
			more = w.visit(child.Ref, d)
		} else {
			more, err = w.visitChildren(child.Ref)
		}
		if err != nil || !more {
			return false, err
		}
	}
	return true, nil
}

// isFirstParent reports whether parent sorts first among those parents of a DID that are the rule's DID or lie
// below it. The walk visits a DID only through that parent, so that a DID with several parents is visited once.
func (w *lockWalk) isFirstParent(ref kv.Ref, d *did.DID, parent kv.Ref) (bool, error) {
	parents, err := did.ListParents(w.v, ref, d)
	if err != nil {
		return false, err
	}
	for _, other := range parents {
		if did.CompareRefs(other, parent) >= 0 {
			continue
		}
		if other == w.rule.DID {
			return false, nil
		}
		d, err := did.MustLoad(w.v, other)
		if err != nil {
			return false, err
		}
		above, err := w.above.Above(other, d)
		if err != nil || slices.Contains(above, w.rule.DID) {
			return false, err
		}
	}
	return true, nil
}

func (r *Rule) yieldLocks(ref kv.Ref, d *did.DID, yield func(Lock) bool) (more bool) {
	for i := range d.Replicas {
		replica := &d.Replicas[i]
		if replica.LockedBy(r.Number) && !yield(Lock{ref, replica.RSE, command.LockOf(replica.State)}) {
			return false
		}
	}
	return true
}

// DatasetLocksAt returns the locks on datasets at an RSE, in key order. Until the index of locks by RSE is
// complete, it also returns the locks at other RSEs, so the caller must filter them.
func DatasetLocksAt(v kv.View, rse uint32) iter.Seq2[DatasetLock, error] {
	return kv.Rows(func(yield func(DatasetLock) bool) error {
		low := []byte{kv.TableDatasetLock}
		return kv.ScanFrom(v, kv.IndexSource(kv.IDKey(kv.TableRSELock, rse)), low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			l, err := ParseDatasetLock(key, value)
			return err == nil && yield(l), err
		})
	})
}

// DatasetLocksOf returns the locks on a dataset, the oldest rule first.
func DatasetLocksOf(v kv.View, dataset kv.Ref) iter.Seq2[DatasetLock, error] {
	low := datasetLockPrefix(dataset)
	return kv.Records(v, low, kv.PrefixEnd(low), ParseDatasetLock)
}

// ListedLock is a rule's lock on a dataset, with the details that an API response shows. The lock has no state or
// size of its own: they come from the fields Rule and Dataset.
type ListedLock struct {
	Scope, Name string
	Dataset     *did.DID
	Rule        *Rule
	Account     string
}

// Lock prepares a dataset lock for an API response. It loads the dataset, the rule, and the names of the scope and
// the account.
func (n *Names) Lock(l *DatasetLock) (*ListedLock, error) {
	listed := &ListedLock{Name: l.Dataset.Name}
	var err error
	if listed.Scope, err = n.Scope(l.Dataset.Scope); err != nil {
		return nil, err
	}
	if listed.Dataset, err = did.MustLoad(n.v, l.Dataset); err != nil {
		return nil, err
	}
	if listed.Rule, err = MustLoad(n.v, l.Rule); err != nil {
		return nil, err
	}
	listed.Account, err = n.Account(listed.Rule.Account)
	return listed, err
}

// StrangerLocks finds files that are kept only by strangers' rules. A stranger's rule has no right to make a
// file's replicas deletable, typically because its account does not own the file. The zero value is ready for
// use with one view.
type StrangerLocks struct{ rights custody.Rights }

// KeepAlone reports whether a file is kept only by strangers' rules, which are rules that have no right to make its
// replicas deletable, typically because their account does not own the file. That is so if the file has at least
// one replica with data, every such replica is locked, and all the locking rules are strangers' rules.
func (s *StrangerLocks) KeepAlone(v kv.View, ref kv.Ref, d *did.DID) (kept bool, err error) {
	for i := range d.Replicas {
		replica := &d.Replicas[i]
		if !replica.IsPresent() {
			continue
		}
		if kept = len(replica.Locks) > 0; !kept {
			return false, nil
		}
		for _, number := range replica.Locks {
			r, err := MustLoad(v, number)
			if err != nil {
				return false, err
			}
			if may, err := s.rights.MayGiveUp(v, &custody.Lock{Account: r.Account, DID: r.DID, File: ref, Record: d, Replica: replica}); err != nil || may {
				return false, err
			}
		}
	}
	return kept, nil
}
