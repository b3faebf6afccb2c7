package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// This file applies package custody to locks. Since feature level 10, a replica that an untrusted account has registered
// satisfies only that account's rules. If another account's rule locks it, a copy is requested, and the mover first
// checks the file at the destination. A replica that existed before a rule locked it may be only borrowed: it gets its
// previous tombstone back when its last lock is removed.

// countClaim keeps two totals of an RSE up to date: the bytes of replicas that no rule locks, and the bytes of
// replicas that no mover has verified. It adds n times the replica's size to each total that counts this replica.
// Call it with n = -1 before changing the replica, and with n = 1 afterwards.
func (f *lockedFile) countClaim(replica *did.Replica, n int64) {
	custody.Count(&f.counters, replica, f.d.Bytes, n)
	if holder, claims := custody.ClaimsOf(replica, f.d.Bytes); claims.Unlocked != 0 {
		f.usage.NoteUnlocked(holder, replica.RSE, n*int64(claims.Unlocked))
	}
}

// saveTombstone must be called before a rule locks an existing replica. If the rule has no right to cause the
// replica's deletion, it saves the replica's tombstone (earliest deletion time), which is restored when the last
// lock is removed. It does nothing below feature level 10.
func (f *lockedFile) saveTombstone(r *Rule, replica *did.Replica) error {
	if !f.level10 {
		return nil
	}
	var first uint32
	if len(replica.Locks) > 0 {
		if other, err := f.loadRule(replica.Locks[0]); err != nil {
			return err
		} else if other != nil {
			first = other.Account
		}
	}
	if len(replica.Locks) > 0 && !replica.Borrowed {
		if err := f.reclaimIfExposed(r, replica); err != nil {
			return err
		}
	}
	l, err := f.custodyLock(r, replica)
	if err != nil {
		return err
	}
	return f.rights.Borrow(f.tx, l, first)
}

// giveUpBorrowed runs before a rule removes its lock from a replica. A replica that existed before it was locked
// may have a saved tombstone (earliest deletion time), which it gets back after its last lock. If this rule has the
// right to make the replica deletable, the saved tombstone becomes the time of its last access or creation.
// A substitute is an exception, and so is an application's original: see sparesOriginal.
func (f *lockedFile) giveUpBorrowed(r *Rule, replica *did.Replica) error {
	f.countClaim(replica, -1)
	defer f.countClaim(replica, 1)
	if !replica.Borrowed {
		if err := f.reclaimIfExposed(r, replica); err != nil {
			return err
		}
	}
	if !replica.Borrowed && len(replica.Locks) == 1 {
		replica.Registrant = 0
	}
	if err := f.giveUpLasting(r, replica); err != nil {
		return err
	}
	if r == nil || !replica.Borrowed || replica.Substitute {
		return nil
	}
	switch spares, err := f.sparesOriginal(r, replica); {
	case err != nil:
		return err
	case spares:
		return nil
	}
	may, err := f.mayGiveUp(r, replica)
	if may {
		replica.Returns, replica.Registrant = max(replica.Created, replica.Accessed), 0
	}
	return err
}

// giveUpLasting lets a lasting file expire if the rule that unlocks its replica would also purge an original.
func (f *lockedFile) giveUpLasting(r *Rule, replica *did.Replica) error {
	purges := r != nil && r.purgesOriginals() && !replica.Substitute
	if !f.d.Lasting || !purges {
		return nil
	}

	may, err := f.mayGiveUp(r, replica)
	if err != nil {
		return err
	}
	if may {
		custody.GiveUp(f.d, replica)
	}
	return nil
}

// restoreBorrowed runs after a replica's last lock was removed. It restores the state and tombstone (earliest
// deletion time) that were saved when a rule first locked the replica. The parameter was is the replica before the
// lock's removal. It returns false, and restores nothing, if no tombstone was saved (Borrowed is not set), or if
// the replica has no data and its saved tombstone has already passed.
func (f *lockedFile) restoreBorrowed(i int, was *did.Replica, r *Rule, next command.ReplicaState) (given bool, err error) {
	if !was.Borrowed {
		return false, nil
	}
	replica := &f.d.Replicas[i]
	_, requested, err := transfer.Load(f.tx, f.ref, replica.RSE)
	switch {
	case err != nil:
		return false, err
	case was.Offered:
		next = command.StateAvailable
	case was.IsPresent(), was.State == command.StateCopying && !requested && next != command.StateBad:
		// Keep the state of a replica that has its data, or that a client is uploading (COPYING without a transfer
		// request).
		next = was.State
	case was.Returns != 0 && was.Returns <= f.at.Time:
		return false, nil
	case was.State != command.StateCopying:
		next = was.State
	}
	replica.Tombstone = was.Returns
	// An original that the rule has given up has no Registrant any more.
	if was.Returns != 0 && r != nil && r.PurgeReplicas && (!r.SparesOriginals || was.Registrant == 0) {
		if may, err := f.mayGiveUp(r, was); err != nil {
			return false, err
		} else if may {
			replica.Tombstone = obsoleteTombstone
		}
	}
	if next == was.State {
		return true, nil
	}
	return true, f.setReplicaState(i, next)
}

// nonClaimantRule returns a rule that locks the replica and does not belong to the untrusted account that
// registered the replica (its claimant). It returns nil if there is no such rule or no claimant.
func (b *ruleBook) nonClaimantRule(replica *did.Replica) (*Rule, error) {
	if replica.Claimant == 0 || !replica.IsPresent() {
		return nil, nil
	}
	for _, number := range replica.Locks {
		if r, err := b.loadRule(number); err != nil || r != nil && r.Account != replica.Claimant {
			return r, err
		}
	}
	return nil, nil
}

// markUnverified makes replica i, which an untrusted account registered, count as absent. It sets the replica to
// COPYING if a transfer is requested for it, and otherwise to UNAVAILABLE.
func (f *lockedFile) markUnverified(i int) error {
	replica := &f.d.Replicas[i]
	_, requested, err := transfer.Load(f.tx, f.ref, replica.RSE)
	next := command.StateUnavailable
	if requested {
		next = command.StateCopying
	}
	if err != nil || replica.State == next || replica.State == command.StateBad {
		return err
	}
	offered := replica.Offered || replica.IsPresent()
	err = f.setReplicaState(i, next)
	replica.Offered = offered
	return err
}

// requestVerification requests transfers for a file's replicas that an untrusted account has just made available, if
// rules of other accounts lock them. These rules keep waiting until a mover has verified or replaced the replicas.
func (s *settler) requestVerification(ref kv.Ref) error {
	d, err := did.MustLoad(s.tx, ref)
	if err != nil {
		return err
	}
	f := &lockedFile{settler: s, ref: ref, d: d}
	for i := range d.Replicas {
		if err := f.requestVerificationAt(i); err != nil {
			return err
		}
	}
	did.Put(s.tx, ref, d)
	return nil
}

func (f *lockedFile) requestVerificationAt(i int) error {
	replica := &f.d.Replicas[i]
	was := replica.State
	r, err := f.nonClaimantRule(replica)
	if err != nil || r == nil {
		return err
	}
	element, err := rse.SharedByID(f.tx, replica.RSE)
	if err == nil {
		err = f.markUnverified(i)
	}
	if err == nil && replica.State != command.StateCopying {
		err = f.requestCopy(r, i, element, r.Activity, 0)
	}
	if err != nil {
		return err
	}
	return f.noteReplica(changes.ReplicaChanged, i, was)
}

// unlockAndKeep removes all locks from replica i, which an untrusted account registered for a file that is now
// lost. It sets no tombstone, so the replica is not deleted: a mover may still verify it and find it intact.
func (f *lockedFile) unlockAndKeep(i int) error {
	replica := &f.d.Replicas[i]
	replica.Borrowed, replica.Returns = len(replica.Locks) > 0, 0
	for _, number := range replica.Locks { // safe to iterate: removing a lock allocates a new slice
		if err := f.releaseLock(i, number, nil); err != nil {
			return err
		}
	}
	return nil
}

// leaveClaimedPath changes the path of a replica that an untrusted account registered to the path that the RSE
// generates for the file. It is called after copies to that replica for another account's rule have failed, because
// the untrusted account may have chosen a path that cannot be written.
func (f *lockedFile) leaveClaimedPath(r *Rule, i int, element *rse.RSE) error {
	replica := &f.d.Replicas[i]
	if element.Deterministic || replica.Claimant == 0 || replica.Claimant == r.Account || !f.hasGoodCopy() {
		return nil
	}
	path, err := f.newPath(element)
	if err != nil {
		return err
	}
	switch obstacle, err := f.obstacleToNewPath(element); {
	case err != nil:
		return err
	case obstacle != "":
		return nil
	}
	if err := did.DeletePath(f.tx, element.ID, replica.Path, f.ref); err != nil {
		return err
	}
	replica.Path, replica.Offered, replica.Uploader = path, false, 0
	return did.PutPath(f.tx, element.ID, path, f.ref)
}
