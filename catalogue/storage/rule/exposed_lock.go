package rule

import (
	"errors"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// maxExposingCollections is the number of collections above a file that are searched for one that exposes a lock.
// With more of them, the lock of a container's rule counts as exposed.
const maxExposingCollections = 1000

// custodyLock describes the lock that a rule has, or is about to get, on a replica. It marks the replica if a
// collection below the rule's container exposes the lock, because that collection may be gone when the lock ends.
func (f *lockedFile) custodyLock(r *Rule, replica *did.Replica) (*custody.Lock, error) {
	l := &custody.Lock{Account: r.Account, DID: r.DID, File: f.ref, Record: f.d, Replica: replica}
	if !f.mayBeExposed(r) {
		return l, nil
	}
	atRisk, err := f.rights.IsAtRisk(f.tx, l)
	if err == nil && atRisk {
		l.Exposed, err = f.rights.IsForeign(f.tx, r.DID.Scope, l)
	}
	if err == nil && atRisk && !l.Exposed && r.Type == command.TypeContainer {
		l.Exposed, err = f.isExposedBelow(r, l)
		if l.Exposed && !replica.Exposed {
			replica.Exposed, f.changed = true, true
		}
	}
	return l, err
}

func (f *lockedFile) mayBeExposed(r *Rule) bool {
	return f.level16 && r != nil && (r.Type == command.TypeContainer || r.DID.Scope != f.ref.Scope)
}

// isExposedBelow reports whether a collection between a rule's container and the file exposes the rule's lock.
func (f *lockedFile) isExposedBelow(r *Rule, l *custody.Lock) (bool, error) {
	if err := f.loadAncestors(); err != nil {
		return false, err
	}
	if f.crowded {
		return true, nil
	}
	if !slices.Contains(f.ancestors, r.DID) {
		// The file has left the container. If the rule has not taken the replica over, the lock may have been exposed.
		// No rule takes an original over, so its mark decides.
		if !custody.IsGivenUp(l.Replica) && (l.Replica.Exposed || !l.Replica.Original) {
			return true, nil
		}
		if f.parent == (kv.Ref{}) {
			return false, nil
		}
		return f.rights.IsForeign(f.tx, f.parent.Scope, l)
	}
	for _, collection := range f.ancestors {
		exposes, err := f.rights.IsForeign(f.tx, collection.Scope, l)
		if err == nil && exposes {
			exposes, err = f.appliesTo(r, collection)
		}
		if err != nil {
			return false, err
		}
		if exposes {
			return true, nil
		}
	}
	return false, nil
}

func (f *lockedFile) loadAncestors() (err error) {
	if f.ancestors != nil || f.crowded {
		return nil
	}
	f.ancestors, err = f.above.AboveUpTo(f.ref, f.d, maxExposingCollections)
	if f.crowded = errors.Is(err, did.ErrCrowded); f.crowded {
		f.chargeBudget(0, maxExposingCollections)
		return nil
	}
	f.chargeBudget(0, len(f.ancestors))
	return err
}

// mayGiveUp reports whether the end of a rule's lock may make a replica deletable.
func (f *lockedFile) mayGiveUp(r *Rule, replica *did.Replica) (bool, error) {
	l, err := f.custodyLock(r, replica)
	if err != nil {
		return false, err
	}
	return f.rights.MayGiveUp(f.tx, l)
}

// reviewLocks reclaims the replicas of a rule's exposed locks. Call it when the rule may have got a further way to the file.
func (f *lockedFile) reviewLocks(r *Rule) error {
	for i := range f.d.Replicas {
		if replica := &f.d.Replicas[i]; replica.LockedBy(r.Number) {
			if err := f.reclaimIfExposed(r, replica); err != nil {
				return err
			}
		}
	}
	return nil
}

// reclaimIfExposed makes a locked replica borrowed if the lock of the rule r is exposed. The lock may be older than the
// feature level, an attachment or the owner of a scope. The replica's first tombstone is then lost, so it becomes
// permanent, unless another of its rules may give it up.
func (f *lockedFile) reclaimIfExposed(r *Rule, replica *did.Replica) error {
	if !f.mayBeExposed(r) {
		return nil
	}
	switch l, err := f.custodyLock(r, replica); {
	case err != nil:
		return err
	case !l.Exposed, !custody.IsGivenUp(replica):
		return nil
	}
	var returns int64
	for _, number := range replica.Locks {
		other, err := f.loadRule(number)
		may := false
		if other != nil {
			may, err = f.mayGiveUp(other, replica)
		}
		if err != nil {
			return err
		}
		if may {
			returns = max(replica.Created, replica.Accessed)
			break
		}
	}
	replica.Borrowed, replica.Returns, f.changed = true, returns, true
	return nil
}
