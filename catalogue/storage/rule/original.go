package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
)

// purgesOriginals reports whether a rule has the option purge_replicas, and not only from the deletion of its collection.
func (r *Rule) purgesOriginals() bool { return r.PurgeReplicas && !r.SparesOriginals }

// sparesOriginal runs before a rule removes its lock from a borrowed replica. It reports whether the replica is an
// application's original that outlives the rule. A rule gives up an original only if it purges replicas, or if it was
// moved or reduced. Since feature level 14, another copy must then become the original.
func (f *lockedFile) sparesOriginal(r *Rule, replica *did.Replica) (bool, error) {
	// A successor that locks the replica too has not taken its place.
	movesAway := r.Succeeded && len(replica.Locks) == 1
	if !f.level14 && (r.PurgeReplicas || movesAway) {
		return false, nil
	}
	original, err := custody.OnlyBorrows(f.tx, &custody.Lock{Account: r.Account, Replica: replica})
	if err != nil {
		return false, err
	}
	if original && movesAway {
		passed, err := f.passOriginalOn(r, replica)
		return !passed && !r.purgesOriginals(), err
	}
	return original && !r.purgesOriginals(), nil
}

// passOriginalOn makes another copy the original, in the place of the one that the rule r leaves. It reports false if
// no copy may succeed it, or if the rule has no right to give the original up.
func (f *lockedFile) passOriginalOn(r *Rule, original *did.Replica) (bool, error) {
	switch may, err := f.mayGiveUp(r, original); {
	case err != nil:
		return false, err
	case !may:
		return false, nil
	}
	heir, err := f.chooseHeir(original)
	if err != nil {
		return false, err
	}
	if heir == nil {
		return false, nil
	}
	f.countClaim(heir, -1)
	custody.Succeed(original, heir)
	f.countClaim(heir, 1)
	return true, f.returnRights(heir)
}

// chooseHeir returns a copy that may succeed an original, and that a rule goes on keeping, or nil. It prefers a copy
// that is no original yet, so that a file keeps its number of originals.
func (f *lockedFile) chooseHeir(original *did.Replica) (heir *did.Replica, _ error) {
	for i := range f.d.Replicas {
		other := &f.d.Replicas[i]
		kept, err := f.staysLocked(other)
		if err != nil {
			return nil, err
		}
		if !kept || heir != nil && heir.Registrant == 0 {
			continue
		}
		may, err := custody.MaySucceed(f.tx, f.at.Time, f.ref, original, other)
		if err != nil {
			return nil, err
		}
		if may {
			heir = other
		}
	}
	return heir, nil
}

// staysLocked reports whether a rule that is not ending locks a replica.
func (f *lockedFile) staysLocked(replica *did.Replica) (bool, error) {
	for _, number := range replica.Locks {
		r, err := f.loadRule(number)
		if err != nil {
			return false, err
		}
		if r != nil && r.keepsLocks() {
			return true, nil
		}
	}
	return false, nil
}

// returnRights gives an application its rights over its original back, if no stranger's rule locks the replica any more.
func (f *lockedFile) returnRights(replica *did.Replica) error {
	if !f.level13 || !replica.Borrowed || replica.Original || replica.Registrant == 0 {
		return nil
	}
	for _, number := range replica.Locks {
		switch leaves, err := f.leavesRights(number, replica); {
		case err != nil:
			return err
		case !leaves:
			return nil
		}
	}
	var err error
	replica.Original, err = custody.IsOriginal(f.tx, replica)
	return err
}

// leavesRights reports whether an application keeps its rights over an original that the rule with a number locks. That
// is so for its own rules and, since feature level 14, for the rules that have the right to give the replica up.
func (f *lockedFile) leavesRights(number uint64, replica *did.Replica) (bool, error) {
	r, err := f.loadRule(number)
	if err != nil {
		return false, err
	}
	if r == nil {
		return false, nil
	}
	switch l, err := f.custodyLock(r, replica); { // marks a new original whose lock is exposed
	case err != nil:
		return false, err
	case r.Account == replica.Registrant:
		return true, nil
	case f.level14:
		return f.rights.IsEntitled(f.tx, l)
	default:
		return false, nil
	}
}
