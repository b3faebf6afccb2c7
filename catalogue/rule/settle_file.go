package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// settleFile makes the locks of a file agree with the rules: those of rules that no longer apply go,
// and rules without locks choose their replicas. dataset is the one through which the file was found,
// or the zero reference. waiting are the rules for which it is settled, see concerned.
func (s *settler) settleFile(ref, dataset kv.Ref, waiting []uint64) error {
	s.left--
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found {
		return err
	}
	var rules []*Rule
	all := true
	if !d.Lost {
		if rules, all, err = s.concerned(ref, d, waiting); err != nil {
			return err
		}
	}
	f := &lockedFile{settler: s, ref: ref, d: d}
	if err := f.releaseUnwanted(rules, all); err != nil {
		return err
	}
	for _, r := range rules {
		if r.follows() {
			if err := f.place(r, dataset); err != nil {
				return err
			}
		}
		if r.Tasks != 0 {
			if err := f.perform(r); err != nil {
				return err
			}
		}
	}
	if f.changed {
		did.Put(s.tx, ref, d)
	}
	return nil
}

const (
	// freeRules is the number of rules on one file that cost as much time as one more file.
	freeRules = 8
	// freeCollections is the same for the collections above a file.
	freeCollections = 32
)

// charge counts a file under many rules, or in many datasets, for several.
func (s *settler) charge(rules, collections int) {
	s.left -= rules/freeRules + collections/freeCollections
}

// lockedFile is a file whose locks change.
type lockedFile struct {
	*settler
	ref     kv.Ref
	d       *did.DID
	changed bool
	first   map[string]bool // what hasFirstSource has found, by source expression
	lockers map[uint32]int  // rules with locks, by account; nil until checkLocks needs them
}

// releaseUnwanted removes the locks of rules that are gone, are ending, or no longer apply. Unless rules
// are all that apply, it leaves the locks of other rules alone.
func (f *lockedFile) releaseUnwanted(rules []*Rule, all bool) error {
	applies, released := among(rules), 0
	for i := range f.d.Replicas {
		for _, number := range f.d.Replicas[i].Locks { // unlock makes a new slice
			if !all && !applies(number) {
				continue
			}
			r, err := f.rule(number)
			if err != nil {
				return err
			}
			if r != nil && r.keeps() && applies(number) {
				continue
			}
			if err := f.release(i, number, r); err != nil {
				return err
			}
			released++
		}
	}
	if f.level10 {
		f.charge(released, 0)
	}
	return nil
}

// release removes the lock of a rule from a replica. Once nothing locks the replica it may be
// deleted: at once if the rule says so or the copy never came, and else since it was last read, or
// created. A replica that the rules have only borrowed is given back.
func (f *lockedFile) release(i int, number uint64, r *Rule) error {
	replica := &f.d.Replicas[i]
	if err := f.letGo(r, replica); err != nil {
		return err
	}
	locked := *replica
	if err := f.unlock(i, number); err != nil {
		return err
	}
	if len(replica.Locks) > 0 {
		return nil
	}
	replica.Tombstone = max(replica.Created, replica.Accessed, obsolete)
	if r != nil {
		if err := replica.NoteRule(f.tx, r.ID, r.Account, !r.keeps()); err != nil {
			return err
		}
	}
	was, next := replica.State, command.StateUnavailable
	waits, err := f.mayBeGood(i)
	if err != nil {
		return err
	}
	if waits {
		next = command.StateBad
	}
	given, err := f.giveBack(i, &locked, r, next)
	if err != nil {
		return err
	}
	if !given && (r != nil && r.PurgeReplicas || command.LockOf(was) != command.LockOK && !waits) {
		replica.Tombstone = obsolete
	}
	if !given && was == command.StateCopying {
		if err := f.moveReplica(i, next); err != nil {
			return err
		}
	}
	if err := did.IndexObsolete(f.tx, f.ref, &did.Replica{}, replica); err != nil {
		return err
	}
	return f.noteReplica(changes.ReplicaChanged, i, was)
}

// unlock removes the lock of a rule from a replica, and counts it no more.
func (f *lockedFile) unlock(i int, number uint64) error {
	replica := &f.d.Replicas[i]
	f.countClaim(replica, -1)
	replica.Unlock(number)
	f.countClaim(replica, 1)
	f.changed = true
	r, err := f.rule(number)
	if err == nil && r != nil {
		r.count(command.LockOf(replica.State), -1)
		f.hold(r, replica.RSE, -1)
	}
	return err
}

// obsolete is the tombstone of a replica that may be deleted at once. It is the first time after 0,
// which means no tombstone.
const obsolete = 1

// place locks replicas for a rule that does not have all its locks on the file yet.
func (f *lockedFile) place(r *Rule, dataset kv.Ref) error {
	missing := int(r.Copies)
	for i := range f.d.Replicas {
		if f.d.Replicas[i].LockedBy(r.Number) {
			missing--
		}
	}
	if missing <= 0 {
		return nil
	}
	if missing == int(r.Copies) {
		if err := f.checkLocks(r); err != nil {
			return f.unmet(r, err, 0)
		}
	}
	targets, err := f.targets(r, f.ref, f.d, dataset)
	if err != nil {
		return err
	}
	for _, target := range targets {
		if missing == 0 {
			break
		}
		i, found := f.d.Replica(target)
		if found && f.d.Replicas[i].LockedBy(r.Number) {
			continue
		}
		element, err := rse.SharedByID(f.tx, target)
		if err != nil {
			return err
		}
		if found && f.d.Replicas[i].BlocksRules() { // a new copy would be deleted too
			r.Unmet, r.Error = true, "the replica of a file at "+element.Name+" is being deleted"
			continue
		}
		if !found {
			if other, taken, err := f.pathTaken(element); err != nil {
				return err
			} else if taken { // the copy would replace it
				r.Unmet, r.Error = true, "a file would get the path of another one at "+element.Name+", "+other.String()
				continue
			}
		}
		if err := f.needRoomFor(r, element); err != nil {
			return f.unmet(r, err, f.d.Bytes)
		}
		if err := f.lock(r, element); err != nil {
			return err
		}
		missing--
	}
	return nil
}

// pathTaken returns another file at the path that a new replica of this one would get, since kv.Level9.
func (f *lockedFile) pathTaken(element *rse.RSE) (other did.FullName, taken bool, err error) {
	if !f.level9 || !element.SharesPaths() {
		return other, false, nil
	}
	path, err := f.newPath(element)
	if err != nil {
		return other, false, err
	}
	ref, taken, err := did.OtherAtPath(f.tx, element, f.ref, path)
	if err != nil || !taken {
		return other, false, err
	}
	other, err = did.NameOf(f.tx, kv.ScopeNames{}, ref)
	return other, true, err
}

// newPath returns the path of a new replica, with a leading slash.
func (f *lockedFile) newPath(element *rse.RSE) (string, error) {
	scope, err := kv.ScopeName(f.tx, f.ref.Scope)
	return "/" + element.Path(scope, f.ref.Name), err
}

// lock makes a rule lock the replica at an RSE, and requests the copy if there is none.
func (f *lockedFile) lock(r *Rule, element *rse.RSE) error {
	i, found := f.d.Replica(element.ID)
	if !found {
		if err := f.addReplica(i, element); err != nil {
			return err
		}
	}
	replica := &f.d.Replicas[i]
	was := replica.State
	f.countClaim(replica, -1)
	if found {
		if err := f.borrow(r, replica); err != nil {
			return err
		}
	}
	replica.Lock(r.Number)
	f.countClaim(replica, 1)
	if err := did.IndexObsolete(f.tx, f.ref, replica, &did.Replica{}); err != nil {
		return err
	}
	replica.Tombstone = 0
	f.changed = true
	r.count(command.LockOf(was), 1)
	f.hold(r, element.ID, 1)
	if replica.Claimant != 0 && (replica.Claimant != r.Account || was == command.StateBeingDeleted) {
		if err := f.doubt(i); err != nil {
			return err
		}
	}
	if command.LockOf(replica.State) == command.LockStuck {
		if err := f.request(r, i, element, r.Activity, 0); err != nil {
			return err
		}
	}
	switch {
	case !found:
		return f.noteReplica(changes.ReplicaAdded, i, 0)
	case replica.State != was:
		return f.noteReplica(changes.ReplicaChanged, i, was)
	default:
		return nil
	}
}

// request asks for a copy if there is anywhere to take it from and the RSE can be written to. Else the
// replica stays as it is, and its locks are stuck. attempts is the number of earlier failures of the copy.
func (f *lockedFile) request(r *Rule, i int, element *rse.RSE, activity string, attempts uint32) error {
	found, err := f.hasSource(r)
	if err != nil {
		return err
	}
	if !element.AvailableWrite || !found {
		r.Error = missingSource
		return nil
	}
	alone, err := f.isOnlyBad(i)
	if err != nil {
		return err
	}
	if attempts > 0 {
		if err := f.leaveClaimedPath(r, i, element); err != nil {
			return err
		}
	}
	if !alone {
		if err := f.queue(r, element.ID, activity, attempts); err != nil {
			return err
		}
	}
	return f.moveReplica(i, command.StateCopying)
}

// queue stores the request for a copy at an RSE, for a rule.
func (f *lockedFile) queue(r *Rule, element uint32, activity string, attempts uint32) error {
	return transfer.Queue(f.tx, f.at, &transfer.Request{
		File: f.ref, RSE: element, Rule: r.Number, Activity: activity, SourceExpression: r.SourceExpression,
		Priority: r.Priority, Attempts: attempts,
	})
}

// isOnlyBad reports whether a replica was declared bad and the file has no good one. As in Rucio, no mover is asked
// to copy it over itself. supply asks for it later.
func (f *lockedFile) isOnlyBad(i int) (bool, error) {
	replica := &f.d.Replicas[i]
	if replica.State != command.StateBad || f.survives() {
		return false, nil
	}
	return did.IsDeclaredBad(f.tx, replica.RSE, f.ref)
}

// missingSource is the error of a rule that wants a copy for which there is no source, or at an RSE
// that cannot be written to. Clients know it from Rucio.
const missingSource = "MissingSourceReplica"

// survives reports whether the file has a good copy anywhere.
func (f *lockedFile) survives() bool { return f.d.HasGoodCopy() }

// hasSource reports whether the file has a replica where the rule lets copies come from. It returns
// true for a rule without named sources: one may still come.
func (f *lockedFile) hasSource(r *Rule) (bool, error) {
	if r.SourceExpression == "" {
		return true, nil
	}
	allowed := f.sourcesOf(r)
	for i := range f.d.Replicas {
		if !f.d.Replicas[i].IsSource() {
			continue
		}
		element, err := rse.SharedByID(f.tx, f.d.Replicas[i].RSE)
		if err != nil || allowed(element) {
			return err == nil, err
		}
	}
	return false, nil
}

// sourcesOf returns which RSEs a rule lets copies come from.
func (s *settler) sourcesOf(r *Rule) (allowed func(*rse.RSE) bool) {
	if parsed, known := s.sources[r.SourceExpression]; known {
		return parsed
	}
	if r.SourceExpression == "" {
		allowed = func(*rse.RSE) bool { return true }
	} else if from, err := rse.ParseExpression(r.SourceExpression); err == nil {
		allowed = from.In
	} else { // an attribute or an RSE that it names has changed since
		allowed = func(*rse.RSE) bool { return false }
	}
	s.sources[r.SourceExpression] = allowed
	return allowed
}

// addReplica adds an unavailable replica, in the order of the RSEs.
func (f *lockedFile) addReplica(i int, element *rse.RSE) error {
	replica := did.Replica{RSE: element.ID, State: command.StateUnavailable, Created: f.at.Time, Updated: f.at.Time}
	if !element.Deterministic {
		path, err := f.newPath(element)
		if err == nil {
			err = did.PutPath(f.tx, element.ID, path, f.ref)
		}
		if err != nil {
			return err
		}
		replica.Path = path
	}
	f.d.Replicas = slices.Insert(f.d.Replicas, i, replica)
	f.counters.Add(element.ID, replica.State, 1, int64(f.d.Bytes))
	return nil
}

// moveReplica changes the state of a replica and of all locks on it. The caller notes the event.
func (f *lockedFile) moveReplica(i int, state command.ReplicaState) error {
	replica := &f.d.Replicas[i]
	if replica.State == command.StateCopying {
		if err := transfer.Cancel(f.tx, f.at, f.ref, replica.RSE); err != nil {
			return err
		}
	}
	f.counters.Move(replica.RSE, replica.State, state, f.d.Bytes)
	was := replica.State
	f.countClaim(replica, -1)
	replica.State, replica.Verified = state, 0
	f.countClaim(replica, 1)
	return f.countLocks(replica.Locks, was, state)
}

// noteReplica notes the event of a replica that is new or has changed, and gives it its version.
func (f *lockedFile) noteReplica(kind changes.Kind, i int, was command.ReplicaState) error {
	replica := &f.d.Replicas[i]
	element, err := rse.SharedByID(f.tx, replica.RSE)
	if err != nil {
		return err
	}
	if level10, err := kv.Reached(f.tx, kv.Level10); err != nil {
		return err
	} else if level10 {
		replica.KeepWritten(was, replica.Updated)
	}
	c := did.ReplicaChange(kind, f.ref, element.Name, replica)
	c.Old = changes.StateText(byte(was))
	replica.Revision, replica.Updated = f.tx.Note(f.at, c), f.at.Time
	f.d.Revision = replica.Revision
	f.changed = true
	return nil
}

// countLocks moves the locks of rules on a replica from one state to another.
func (b *ruleBook) countLocks(rules []uint64, from, to command.ReplicaState) error {
	old, state := command.LockOf(from), command.LockOf(to)
	if old == state {
		return nil
	}
	for _, number := range rules {
		r, err := b.rule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.count(old, -1)
			r.count(state, 1)
		}
	}
	return nil
}

// count adds n locks in a state, which may be negative.
func (r *Rule) count(state command.LockState, n int) {
	counter := &r.Stuck
	switch state {
	case command.LockOK:
		counter = &r.OK
	case command.LockReplicating:
		counter = &r.Replicating
	}
	*counter += uint64(n)
}

// hold adds n locks of a rule on the file at an RSE to the usage of its account.
func (f *lockedFile) hold(r *Rule, element uint32, n int64) {
	bytes := n * int64(f.d.Bytes)
	f.usage.Add(r.Account, element, n, bytes)
	at, found := slices.BinarySearchFunc(r.Held, element, func(h Held, rse uint32) int { return int(int64(h.RSE) - int64(rse)) })
	if !found {
		r.Held = slices.Insert(r.Held, at, Held{RSE: element})
	}
	r.Held[at].Files += uint64(n)
	r.Held[at].Bytes += uint64(bytes)
	if r.Held[at].Files == 0 {
		r.Held = slices.Delete(r.Held, at, at+1)
	}
}
