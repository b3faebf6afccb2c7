package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// settleFile makes the locks of a file agree with the rules: it releases the locks of rules that no longer apply,
// and adds missing locks. dataset is the dataset through which the file was found, or the zero reference. waiting
// lists the numbers of the rules whose locks on this file are to be updated, or is nil to check all rules.
func (s *settler) settleFile(ref, dataset kv.Ref, waiting []uint64) error {
	return s.settleChild(ref, dataset, dataset, waiting)
}

// settleChild is settleFile for a file that is in the dataset parent, or has just left it.
func (s *settler) settleChild(ref, parent, dataset kv.Ref, waiting []uint64) error {
	s.budget--
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found {
		return err
	}
	var rules []*Rule
	all := true
	if !d.IsBeyondRules() {
		if rules, all, err = s.rulesToSettle(ref, d, waiting); err != nil {
			return err
		}
	}
	f := &lockedFile{settler: s, ref: ref, d: d, parent: parent}
	if err := f.releaseUnwanted(rules, all); err != nil {
		return err
	}
	for _, r := range rules {
		if f.level16 && r.Type == command.TypeContainer && slices.Contains(waiting, r.Number) {
			if err := f.reviewLocks(r); err != nil {
				return err
			}
		}
		if r.addsLocks() {
			if err := f.addMissingLocks(r, dataset); err != nil {
				return err
			}
		}
		if r.Tasks != 0 {
			if err := f.runTasks(r); err != nil {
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
	// rulesPerFile converts rules into the unit of a command's work budget, which is counted in files: handling
	// this many rules on a file takes as long as handling one more file.
	rulesPerFile = 8
	// collectionsPerFile converts collections into the unit of a command's work budget, which is counted in files:
	// handling this many collections above a file takes as long as handling one more file.
	collectionsPerFile = 32
)

// chargeBudget subtracts the cost of handling a file's rules and parent collections from the command's work budget.
// That budget limits how long one command runs, and is counted in files.
func (s *settler) chargeBudget(rules, collections int) {
	s.budget -= rules/rulesPerFile + collections/collectionsPerFile
}

// lockedFile is a file record whose replica locks are being updated to match the rules. The caller stores the
// record if changed is set.
type lockedFile struct {
	*settler
	ref     kv.Ref
	d       *did.DID
	changed bool
	// parent is the dataset through which the file was found, or which it has just left. It may be the zero reference.
	parent kv.Ref
	// ancestors caches the collections above the file. crowded is set instead if they are too many.
	ancestors []kv.Ref
	crowded   bool
	// firstSources caches, by RSE expression, whether the file had no replica to copy from at these RSEs until the
	// running command provided one.
	firstSources map[string]bool
	lockers      map[uint32]int // number of rules that lock the file, by account; nil until first needed
}

// releaseUnwanted releases the file's locks whose rules were removed, are being deleted, or no longer apply to the
// file. The parameter rules lists the rules that apply. If all is false, that list is incomplete, and the locks of
// unlisted rules are left alone.
func (f *lockedFile) releaseUnwanted(rules []*Rule, all bool) error {
	applies, released := ruleSet(rules), 0
	for i := range f.d.Replicas {
		for _, number := range f.d.Replicas[i].Locks { // safe to iterate: removing a lock allocates a new slice
			if !all && !applies(number) {
				continue
			}
			r, err := f.loadRule(number)
			if err != nil {
				return err
			}
			if r != nil && r.keepsLocks() && applies(number) {
				continue
			}
			if err := f.releaseLock(i, number, r); err != nil {
				return err
			}
			released++
		}
	}
	if f.level10 {
		f.chargeBudget(released, 0)
	}
	return nil
}

// releaseLock removes a rule's lock from replica i. After its last lock, the replica gets a tombstone, the time
// from which it may be deleted. That is "at once" if the rule purges replicas or the copy never arrived, and
// otherwise the time of the last access or creation. Some rules, such as one on another account's file, must not
// cause a deletion. A replica that such a rule has locked (Borrowed) gets back the tombstone that it had before. r
// may be nil.
func (f *lockedFile) releaseLock(i int, number uint64, r *Rule) error {
	replica := &f.d.Replicas[i]
	if err := f.giveUpBorrowed(r, replica); err != nil {
		return err
	}
	locked := *replica
	if err := f.unlock(i, number); err != nil {
		return err
	}
	if len(replica.Locks) > 0 {
		return f.returnRights(replica)
	}
	replica.Tombstone = max(replica.Created, replica.Accessed, obsoleteTombstone)
	if r != nil {
		if err := replica.NoteRule(f.tx, r.ID, r.Account, !r.keepsLocks()); err != nil {
			return err
		}
	}
	was, next := replica.State, command.StateUnavailable
	waits, err := f.awaitsRecheck(i)
	if err != nil {
		return err
	}
	if waits {
		next = command.StateBad
	}
	given, err := f.restoreBorrowed(i, &locked, r, next)
	if err != nil {
		return err
	}
	if !given && (r != nil && r.PurgeReplicas || command.LockOf(was) != command.LockOK && !waits) {
		replica.Tombstone = obsoleteTombstone
	}
	if f.d.Deleted && replica.Tombstone != 0 {
		replica.Tombstone = obsoleteTombstone
	}
	if !given && was == command.StateCopying {
		if err := f.setReplicaState(i, next); err != nil {
			return err
		}
	}
	if err := did.IndexObsolete(f.tx, f.ref, &did.Replica{}, replica); err != nil {
		return err
	}
	return f.noteReplica(changes.ReplicaChanged, i, was)
}

// unlock removes a rule's lock from replica i, and updates the lock counters and the account's usage.
func (f *lockedFile) unlock(i int, number uint64) error {
	replica := &f.d.Replicas[i]
	f.countClaim(replica, -1)
	replica.Unlock(number)
	f.countClaim(replica, 1)
	f.changed = true
	r, err := f.loadRule(number)
	if err == nil && r != nil {
		r.countLocks(command.LockOf(replica.State), -1)
		f.addUsage(r, replica.RSE, -1)
	}
	return err
}

// obsoleteTombstone is the tombstone (the time from which deletion is allowed) of a replica that may be deleted at
// once. It is the earliest possible time, because 0 means no tombstone.
const obsoleteTombstone = 1

// addMissingLocks chooses RSEs and locks replicas until the rule has one lock per copy on the file, or gets stuck.
func (f *lockedFile) addMissingLocks(r *Rule, dataset kv.Ref) error {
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
		if err := f.checkRulesOnFile(r); err != nil {
			return f.markUnmet(r, err, 0)
		}
	}
	targets, err := f.targetRSEs(r, f.ref, f.d, dataset)
	if err != nil {
		return err
	}
	for _, target := range targets {
		if missing == 0 {
			break
		}
		if i, found := f.d.Replica(target); found && f.d.Replicas[i].LockedBy(r.Number) {
			continue
		}
		element, err := rse.SharedByID(f.tx, target)
		if err != nil {
			return err
		}
		if obstacle, err := f.obstacleFor(r, element); err != nil {
			return err
		} else if obstacle != "" {
			r.Unmet, r.Error = true, obstacle
			continue
		}
		if err := f.checkQuotaForLock(r, element); err != nil {
			return f.markUnmet(r, err, f.d.Bytes)
		}
		if err := f.lockReplica(r, element); err != nil {
			return err
		}
		missing--
	}
	return nil
}

// obstacleFor returns why a rule cannot lock the file at an RSE, or "".
func (f *lockedFile) obstacleFor(r *Rule, element *rse.RSE) (string, error) {
	obstacle, err := f.obstacleAt(element)
	if _, found := f.d.Replica(element.ID); err != nil || obstacle != "" || found {
		return obstacle, err
	}
	return custody.CopyObstacle(f.tx, r.Account, element, f.ref)
}

// obstacleAt returns why no rule can lock the file at an RSE, or "".
func (f *lockedFile) obstacleAt(element *rse.RSE) (string, error) {
	i, found := f.d.Replica(element.ID)
	// A replica that is being deleted cannot be locked, because the deletion would also remove a new copy.
	if found && f.d.Replicas[i].BlocksRules() {
		return "the replica of a file at " + element.Name + " is being deleted", nil
	}
	if found {
		return "", nil
	}
	return f.obstacleToNewPath(element)
}

// obstacleToNewPath returns why no rule may give the file the path that an RSE computes for it, or "".
func (f *lockedFile) obstacleToNewPath(element *rse.RSE) (string, error) {
	if f.level16 {
		if err := f.rights.CheckCopyPath(f.tx, element, f.ref); err != nil {
			return "a file would get a path at " + element.Name + " that is invalid, or outside the folder of its team: " + err.Error(), ignoreRefusal(err)
		}
	}
	other, taken, err := f.pathTaken(element)
	if err != nil || !taken {
		return "", err
	}
	// A new copy at this RSE would overwrite another file that has the same path.
	return "a file would get the path of another one at " + element.Name + ", " + other.String(), nil
}

// pathTaken returns the other file, if any, that uses the path which a new replica of this file would get at an RSE.
// It finds none before feature level 9.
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

// lockReplica makes a rule lock the file's replica at an RSE. If the RSE lacks the data, it requests a copy.
func (f *lockedFile) lockReplica(r *Rule, element *rse.RSE) error {
	if err := trash.Unmark(f.tx, f.ref, f.d); err != nil {
		return err
	}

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
		if err := f.saveTombstone(r, replica); err != nil {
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
	r.countLocks(command.LockOf(was), 1)
	f.addUsage(r, element.ID, 1)
	if replica.Claimant != 0 && (replica.Claimant != r.Account || was == command.StateBeingDeleted) {
		if err := f.markUnverified(i); err != nil {
			return err
		}
	}
	if command.LockOf(replica.State) == command.LockStuck {
		if err := f.requestCopy(r, i, element, r.Activity, 0); err != nil {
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

// requestCopy requests a transfer to replica i. If the rule allows no source or the RSE is not writable, the
// replica keeps its state, and its locks are stuck. attempts is the number of earlier failures of the copy.
func (f *lockedFile) requestCopy(r *Rule, i int, element *rse.RSE, activity string, attempts uint32) error {
	found, err := f.hasSource(r)
	if err != nil {
		return err
	}
	if !element.AvailableWrite || !found {
		r.Error = command.NoSource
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
		if err := f.queueTransfer(r, element.ID, activity, attempts); err != nil {
			return err
		}
	}
	return f.setReplicaState(i, command.StateCopying)
}

// queueTransfer stores a rule's transfer request for the file to an RSE.
func (f *lockedFile) queueTransfer(r *Rule, element uint32, activity string, attempts uint32) error {
	return transfer.Queue(f.tx, f.at, &transfer.Request{
		File: f.ref, RSE: element, Rule: r.Number, Activity: activity, SourceExpression: r.SourceExpression,
		Priority: r.Priority, Attempts: attempts,
	})
}

// isOnlyBad reports whether replica i was declared bad and the file has no good copy. As in Rucio, no transfer is
// then queued to repair the replica, until a good copy appears.
func (f *lockedFile) isOnlyBad(i int) (bool, error) {
	replica := &f.d.Replicas[i]
	if replica.State != command.StateBad || f.hasGoodCopy() {
		return false, nil
	}
	return did.IsDeclaredBad(f.tx, replica.RSE, f.ref)
}

func (f *lockedFile) hasGoodCopy() bool { return f.d.HasGoodCopy() }

// hasSource reports whether the file has a source replica that the rule's source expression allows. It returns
// true for a rule without a source expression, because a source may still appear.
func (f *lockedFile) hasSource(r *Rule) (bool, error) {
	if r.SourceExpression == "" {
		return true, nil
	}
	allowed := f.selector.sourceFilter(r)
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

// sourceFilter returns a function that reports whether a rule allows copies from an RSE.
func (s *rseSelector) sourceFilter(r *Rule) (allowed func(*rse.RSE) bool) {
	if parsed, known := s.sources[r.SourceExpression]; known {
		return parsed
	}
	if r.SourceExpression == "" {
		allowed = func(*rse.RSE) bool { return true }
	} else if from, err := rse.ParseExpression(r.SourceExpression); err == nil {
		allowed = from.In
	} else { // the stored expression is no longer valid, so no RSE is allowed as a source
		allowed = func(*rse.RSE) bool { return false }
	}
	s.sources[r.SourceExpression] = allowed
	return allowed
}

// addReplica inserts an UNAVAILABLE replica at index i, which must keep the replicas sorted by RSE.
func (f *lockedFile) addReplica(i int, element *rse.RSE) error {
	replica := did.Replica{RSE: element.ID, State: command.StateUnavailable, Created: f.at.Time, Updated: f.at.Time, MadeByRule: f.level16}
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
	f.counters.AddReplica(element.ID, f.ref, replica.State, f.d.Bytes)
	return nil
}

// setReplicaState changes the state of a replica and of all locks on it. The caller emits the event.
func (f *lockedFile) setReplicaState(i int, state command.ReplicaState) error {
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
	return f.moveLockCounts(replica.Locks, was, state)
}

// noteReplica emits the event for a new or changed replica, and updates the revisions of the replica and the file.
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

// moveLockCounts updates the lock counters of rules after a replica that they lock has changed its state.
func (b *ruleBook) moveLockCounts(rules []uint64, from, to command.ReplicaState) error {
	old, state := command.LockOf(from), command.LockOf(to)
	if old == state {
		return nil
	}
	for _, number := range rules {
		r, err := b.loadRule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.countLocks(old, -1)
			r.countLocks(state, 1)
		}
	}
	return nil
}

// countLocks adds n, which may be negative, to the rule's counter of locks in a state.
func (r *Rule) countLocks(state command.LockState, n int) {
	counter := &r.Stuck
	switch state {
	case command.LockOK:
		counter = &r.OK
	case command.LockReplicating:
		counter = &r.Replicating
	}
	*counter += uint64(n)
}

// addUsage adds n locks on the file at an RSE to the rule's totals and its account's usage. n may be negative.
func (f *lockedFile) addUsage(r *Rule, element uint32, n int64) {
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
