package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 10, a leased deletion names its survivor: another good replica of the file, which must remain. During
// the lease, no other deletion and no client may delete the survivor (did.DID.HeldUntil). So two deletions never rely
// on each other's copy.

// survivorOf returns the RSE of the best good copy that can remain when r is deleted, or 0 if there is none. If no
// rule or other replica requires the file to keep a good copy, a copy qualifies only if it is verified and is not
// marked for immediate deletion.
func (l *deletionLease) survivorOf(file kv.Ref, r catalogue.EditedReplica) (survivor uint32, err error) {
	avoidsDrained, err := l.avoidsDrainedRSEs(r)
	if err != nil {
		return 0, err
	}

	needed, best := l.isKept(r) || custody.KeepsLastCopy(r.File()), -1
	for i := range r.File().Replicas {
		other := &r.File().Replicas[i]
		if other == r.Replica || !other.IsSource() || !needed && (other.MustGo() || !other.IsProven()) {
			continue
		}
		element, err := rse.SharedByID(l.v, other.RSE)
		if err != nil {
			return 0, err
		}
		l.copies.Looks--
		if avoidsDrained && !element.AvailableWrite && other.Tombstone != 0 {
			continue
		}

		rank := rankOf(other.IsProven(), l.mover.Uses(element, rse.OperationRead), other.Tombstone == 0)
		if rank <= best {
			continue
		}
		good, err := l.copies.IsGood(file, other)
		if err != nil {
			return 0, err
		}
		if good {
			survivor, best = other.RSE, rank
		}
	}
	return survivor, nil
}

// avoidsDrainedRSEs reports whether r is a copy of a lasting file at an RSE that is open for writing. An evictable copy
// at a closed RSE cannot replace it: a drain leaves such copies behind, and their storage may be switched off.
func (l *deletionLease) avoidsDrainedRSEs(r catalogue.EditedReplica) (bool, error) {
	if !custody.KeepsLastCopy(r.File()) || !r.Replica.IsSource() {
		return false, nil
	}

	element, err := rse.SharedByID(l.v, r.Replica.RSE)
	if err != nil {
		return false, err
	}
	return element.AvailableWrite, nil
}

// rankOf packs boolean criteria into the bits of an integer, with the first criterion as the most significant
// bit. Comparing two results compares the criteria in order, and the higher result is better.
func rankOf(qualities ...bool) (rank int) {
	for _, has := range qualities {
		if rank *= 2; has {
			rank++
		}
	}
	return rank
}

// isKept reports whether the file must still have a good copy after its replica r is deleted. It must if another
// replica or a rule depends on a good copy. It also must if a trusted, available replica has a tombstone (the time
// from which it may be deleted) in the future.
func (l *deletionLease) isKept(r catalogue.EditedReplica) bool {
	return needsSurvivor(r) || slices.ContainsFunc(r.File().Replicas, func(other did.Replica) bool {
		return other.IsSource() && other.Tombstone > l.now
	})
}

// needsSurvivor reports whether the replica r may be deleted only if another good copy of its file remains. That is
// so if the file has another replica that is to be kept, which may still have to be copied from r. It is also so
// when r's deletion is retried and the file is locked or lasting, because r may have become its only source. The
// check applies since feature level 10.
func needsSurvivor(r catalogue.EditedReplica) bool {
	isRetry := r.Replica.State == command.StateBeingDeleted && !r.Replica.Unproven && r.Replica.Claimant == 0
	isNeeded := r.File().IsLocked() || custody.KeepsLastCopy(r.File())
	return needsCopy(r) || (isRetry && isNeeded)
}

// chooseSurvivor returns the RSE of the good copy that must remain while r is deleted, or 0. stays is set if r cannot
// be deleted yet: another deletion relies on it, or the file needs a good copy and no other one was found.
func (l *deletionLease) chooseSurvivor(file kv.Ref, r catalogue.EditedReplica) (survivor uint32, stays bool, err error) {
	if !l.level10 {
		return 0, false, nil
	}
	if r.File().HeldUntil(r.Replica.RSE, l.now) != 0 {
		return 0, true, nil
	}
	if survivor, err = l.survivorOf(file, r); err != nil || survivor != 0 {
		return survivor, false, err
	}
	if l.isKept(r) || l.copies.Looks <= 0 {
		return 0, true, nil
	}

	// The last good copy of a lasting file loses its tombstone, so that no later command examines it again.
	if custody.KeepsLastCopy(r.File()) && r.Replica.IsSource() {
		r.Replica.Tombstone, r.Replica.Release = 0, did.Release{}
		l.edits.Touch(r)
		return 0, true, nil
	}

	stays, err = l.unmet.needReplica(l.v, file, r)
	l.copies.Looks, l.unmet.looked = l.copies.Looks-l.unmet.looked, 0
	return 0, stays, err
}

// recordCause records why a replica is deleted, when its deletion is first leased.
func (l *deletionLease) recordCause(r *did.Replica) {
	if !l.level10 || r.State == command.StateBeingDeleted {
		return
	}
	switch {
	case r.State == command.StateBad:
		r.Unproven, r.Release.Cause = true, command.DeletedAsBad
	case r.State == command.StateUnavailable:
		r.Release.Cause = command.DeletedAsBad
	case !r.MustGo() && r.Release.Cause == command.DeletedByDetaching && l.level11:
		// The replica became unlocked when its file was detached from a rule's collection, but is only now
		// evicted. Forget that rule: if it is deleted later, undoing the rule's deletion must not restore this
		// file.
		r.Release = did.Release{Cause: l.eviction}
	case !r.MustGo():
		r.Release.Cause = l.eviction
	case r.Release.Cause == 0:
		r.Release.Cause = command.DeletedByTombstone
	}
}

// UnchangedSince returns the log time at which a replica's file arrived or was last verified. If the stored
// file has a later modification time, it has been changed. For a replica that is already marked as changed,
// UnchangedSince returns 1, so that every modification time counts as later.
func UnchangedSince(r *did.Replica) int64 {
	if r.Changed {
		return 1
	}
	return max(r.WrittenAt(), r.Verified)
}
