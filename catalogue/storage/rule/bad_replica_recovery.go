package rule

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// activityRecovery is the activity (Rucio's label for the purpose of a transfer) of transfers that replace bad
// replicas.
const activityRecovery = "Recovery"

// recoverFile handles the bad replicas of a file. If the file has a good copy, locked replicas are copied again, and
// unlocked ones may be deleted. Otherwise the file waits for a good copy, or is lost at once below feature level 9.
func (s *settler) recoverFile(ref kv.Ref) error {
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found || d.Lost {
		return err
	}
	f := &lockedFile{settler: s, ref: ref, d: d}
	if !f.hasGoodCopy() {
		if s.level9 {
			return f.awaitGoodCopy()
		}
		return f.markLost()
	}
	for i := range d.Replicas {
		if d.Replicas[i].State != command.StateBad {
			continue
		}
		if err := f.replaceBadReplica(i); err != nil {
			return err
		}
		if d.Replicas[i].State == command.StateBad {
			continue
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, command.StateBad); err != nil {
			return err
		}
	}
	did.Put(s.tx, ref, d)
	return nil
}

// replaceBadReplica requests a new copy of a bad replica from any source, or makes the replica deletable if it has no locks.
func (f *lockedFile) replaceBadReplica(i int) error {
	replica := &f.d.Replicas[i]
	if len(replica.Locks) == 0 {
		was := *replica
		if err := f.setReplicaState(i, command.StateUnavailable); err != nil {
			return err
		}
		if f.level10 {
			if err := custody.Inherit(f.tx, &f.counters, f.ref, f.d, &was); err != nil {
				return err
			}
		}
		return f.markObsolete(i, &was)
	}
	r, err := f.allowAnySource(replica)
	if err != nil {
		return err
	}
	if r == nil {
		return f.queue.enqueue(f.ref)
	}
	element, err := rse.SharedByID(f.tx, replica.RSE)
	if err != nil {
		return err
	}
	return f.requestCopy(r, i, element, activityRecovery, 0)
}

// allowAnySource lets a replica be copied from any RSE, by clearing the source RSE expression of each rule that
// locks it. It returns the first of these rules, or nil if all were deleted. The locks of deleted rules are
// released when the file's locks are next updated.
func (b *ruleBook) allowAnySource(replica *did.Replica) (first *Rule, err error) {
	for _, number := range replica.Locks {
		r, err := b.loadRule(number)
		if err != nil {
			return nil, err
		}
		if r == nil {
			continue
		}
		r.SourceExpression = ""
		first = cmp.Or(first, r)
	}
	return first, nil
}

// markLost marks a file without any good copy as lost. It removes the file's locks, makes its replicas
// deletable, and queues its removal from its datasets.
func (f *lockedFile) markLost() error {
	for i := range f.d.Replicas {
		replica := &f.d.Replicas[i]
		if replica.HasReaper(f.at.Time) {
			continue
		}
		if replica.Claimant != 0 && (replica.IsPresent() || replica.Offered) {
			if err := f.unlockAndKeep(i); err != nil {
				return err
			}
			continue
		}
		before := *replica
		was := before.State
		// The file is lost, so change the record that declares this replica bad to say "lost". A replica in another
		// state than BAD may have such a record too: while a file has no good copy (BadSince is set), its bad
		// replicas that rules lock are in the state COPYING.
		if was == command.StateBad || f.d.BadSince != 0 {
			element, err := rse.SharedByID(f.tx, replica.RSE)
			if err != nil {
				return err
			}
			if err := catalogue.MoveBad(f.tx, f.at, element, f.ref, command.BadStateBad, command.BadStateLost); err != nil {
				return err
			}
		}
		if err := f.setReplicaState(i, command.StateUnavailable); err != nil {
			return err
		}
		for _, number := range slices.Clone(replica.Locks) {
			if err := f.unlock(i, number); err != nil {
				return err
			}
		}
		if err := f.markObsolete(i, &before); err != nil {
			return err
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, was); err != nil {
			return err
		}
	}
	did.SetBadSince(f.tx, f.ref, f.d, 0)
	f.d.Lost = true
	did.Put(f.tx, f.ref, f.d)
	return f.queue.enqueue(f.ref)
}

// markObsolete makes the file's replica i deletable at once. was is that replica as it was last indexed, so that
// its old entry in the index of deletable replicas can be removed.
func (f *lockedFile) markObsolete(i int, was *did.Replica) error {
	replica := &f.d.Replicas[i]
	replica.Tombstone = obsoleteTombstone
	return did.IndexObsolete(f.tx, f.ref, was, replica)
}

// leaveDatasets detaches a lost file from as many of its datasets as the command's work budget allows. out is true
// if the file is in no dataset any more.
func (s *settler) leaveDatasets(ref kv.Ref, d *did.DID) (out bool, err error) {
	limit := max(s.budget, 1)
	parents, err := did.FirstParents(s.tx, ref, d, kv.Ref{}, limit)
	if err != nil {
		return false, err
	}
	events, err := did.StoredEvents(s.tx, ref, d)
	if err != nil {
		return false, err
	}
	for _, parent := range parents {
		s.budget--
		if err := did.Detach(s.tx, s.at, parent, ref, d, events); err != nil {
			return false, err
		}
	}
	did.Put(s.tx, ref, d)
	return len(parents) < limit, nil
}
