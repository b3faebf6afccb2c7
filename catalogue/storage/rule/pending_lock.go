package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// PendingLocks finds files that rules are about to lock: a rule for a large collection locks its files in
// several commands.
type PendingLocks struct {
	v     kv.View
	any   bool
	above did.Ancestors
	known map[kv.Ref]bool // caches, by collection, whether it has a rule that has not finished locking its files
}

// NewPendingLocks returns a PendingLocks for a view. The view must not change while the result is in use.
func NewPendingLocks(v kv.View) (*PendingLocks, error) {
	found, err := AnyUnsettled(v)
	return &PendingLocks{v: v, any: found, above: did.Ancestors{View: v}, known: map[kv.Ref]bool{}}, err
}

// Concern reports whether a rule is about to lock a file. That is the case if a rule on the file, or on a
// collection that contains it, has not finished locking its files.
func (l *PendingLocks) Concern(ref kv.Ref, d *did.DID) (bool, error) {
	if !l.any || d.IsBeyondRules() {
		return false, nil
	}
	if pending, err := l.hasPendingRule(ref); err != nil || pending {
		return pending, err
	}
	parents, err := l.above.Above(ref, d)
	if err != nil {
		return false, err
	}
	for _, parent := range parents {
		pending, known := l.known[parent]
		if !known {
			if pending, err = l.hasPendingRule(parent); err != nil {
				return false, err
			}
			l.known[parent] = pending
		}
		if pending {
			return true, nil
		}
	}
	return false, nil
}

func (l *PendingLocks) hasPendingRule(ref kv.Ref) (bool, error) {
	for r, err := range OfDID(l.v, ref) {
		if err != nil {
			return false, err
		}
		if r.addsLocks() && r.Unsettled > 0 {
			return true, nil
		}
	}
	return false, nil
}
