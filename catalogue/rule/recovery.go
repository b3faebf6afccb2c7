package rule

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/internal/custody"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// activityRecovery is the activity of copies that replace bad replicas.
const activityRecovery = "Recovery"

// recover deals with the bad replicas of a file that rules protect. While there is a good copy
// anywhere, locked ones are copied again, and the others may be deleted. Else the file waits for one.
// Before kv.Level9, it was lost at once.
func (s *settler) recover(ref kv.Ref) error {
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found || d.Lost {
		return err
	}
	f := &lockedFile{settler: s, ref: ref, d: d}
	if !f.survives() {
		if s.level9 {
			return f.awaitGoodCopy()
		}
		return f.lose()
	}
	for i := range d.Replicas {
		if d.Replicas[i].State != command.StateBad {
			continue
		}
		if err := f.replace(i); err != nil {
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

// replace asks for a new copy of a bad replica, from anywhere, or lets it go if no rule wants it.
func (f *lockedFile) replace(i int) error {
	replica := &f.d.Replicas[i]
	if len(replica.Locks) == 0 {
		was := *replica
		if err := f.moveReplica(i, command.StateUnavailable); err != nil {
			return err
		}
		if f.level10 {
			if err := custody.Inherit(f.tx, &f.counters, f.ref, f.d, &was); err != nil {
				return err
			}
		}
		return f.abandon(i, &was)
	}
	r, err := f.allowAnySource(replica)
	if err != nil {
		return err
	}
	if r == nil {
		return f.enqueue(f.ref)
	}
	element, err := rse.SharedByID(f.tx, replica.RSE)
	if err != nil {
		return err
	}
	return f.request(r, i, element, activityRecovery, 0)
}

// allowAnySource lets the rules that lock a replica take a new copy from anywhere, and returns the first of
// them. nil means that the rules are gone, and the locks go when the file is settled.
func (b *ruleBook) allowAnySource(replica *did.Replica) (first *Rule, err error) {
	for _, number := range replica.Locks {
		r, err := b.rule(number)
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

// lose gives up a file without any good copy: its locks go, its replicas may be deleted, and it leaves
// its datasets.
func (f *lockedFile) lose() error {
	for i := range f.d.Replicas {
		replica := &f.d.Replicas[i]
		if replica.HasReaper(f.at.Time) {
			continue
		}
		if replica.Claimant != 0 && (replica.IsPresent() || replica.Offered) {
			if err := f.spare(i); err != nil {
				return err
			}
			continue
		}
		before := *replica
		was := before.State
		if was == command.StateBad || f.d.BadSince != 0 { // awaitGoodCopy has changed the state
			element, err := rse.SharedByID(f.tx, replica.RSE)
			if err != nil {
				return err
			}
			if err := catalogue.MoveBad(f.tx, f.at, element, f.ref, command.BadStateBad, command.BadStateLost); err != nil {
				return err
			}
		}
		if err := f.moveReplica(i, command.StateUnavailable); err != nil {
			return err
		}
		for _, number := range slices.Clone(replica.Locks) {
			if err := f.unlock(i, number); err != nil {
				return err
			}
		}
		if err := f.abandon(i, &before); err != nil {
			return err
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, was); err != nil {
			return err
		}
	}
	did.SetBadSince(f.tx, f.ref, f.d, 0)
	f.d.Lost = true
	did.Put(f.tx, f.ref, f.d)
	return f.enqueue(f.ref)
}

// abandon lets a replica be deleted that was bad. was is the replica as it was before the command.
func (f *lockedFile) abandon(i int, was *did.Replica) error {
	replica := &f.d.Replicas[i]
	replica.Tombstone = obsolete
	return did.IndexObsolete(f.tx, f.ref, was, replica)
}

// leaveDatasets removes a lost file from as many datasets as the command may change, and reports
// whether these were all.
func (s *settler) leaveDatasets(ref kv.Ref, d *did.DID) (out bool, err error) {
	limit := max(s.left, 1)
	parents, err := did.FirstParents(s.tx, ref, d, kv.Ref{}, limit)
	if err != nil {
		return false, err
	}
	events, err := did.StoredEvents(s.tx, ref, d)
	if err != nil {
		return false, err
	}
	for _, parent := range parents {
		s.left--
		if err := did.Detach(s.tx, s.at, parent, ref, d, events); err != nil {
			return false, err
		}
	}
	did.Put(s.tx, ref, d)
	return len(parents) < limit, nil
}
