package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// clientFileBudget is the maximum number of files whose locks are updated as part of a client's command. The leader
// updates the remaining files later, with CarryOutRules commands.
const clientFileBudget = 1000

// Follow updates rules and locks for the events of the running command. The state machine calls it after each
// command that was not refused. It returns early if the command has no such events, or if no rules exist.
func Follow(tx changes.Tx, at kv.Stamp) error {
	followed := tx.Followed()
	if len(followed) == 0 {
		return nil
	}
	if err := checkShareOfAttached(tx, at, followed); err != nil {
		return err
	}
	exists, err := anyRule(tx)
	if err != nil || !exists {
		return err
	}
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return err
	}
	// A rule counts its locks by the state of their replicas, so handle all changes of replica states before the
	// command's other events.
	var bad, supplied []kv.Ref
	for i := range followed {
		e := &followed[i]
		s.retryCause = max(s.retryCause, retryCauseIn(e))
		if isNewSource(e) {
			supplied = append(supplied, e.Ref)
		}
		if e.Kind != changes.ReplicaChanged {
			continue
		}
		if err := s.followReplica(e); err != nil {
			return err
		}
		if e.New == changes.StateText(byte(command.StateBad)) && e.Old != e.New {
			bad = append(bad, e.Ref)
		}
	}
	if err := eachFile(s.unverified, s.requestVerification); err != nil {
		return err
	}
	for i := range followed {
		if err := s.followEvent(&followed[i]); err != nil {
			return err
		}
	}
	if err := eachFile(bad, s.recoverFile); err != nil {
		return err
	}
	if err := eachFile(supplied, s.requestWaitingCopies); err != nil {
		return err
	}
	if err := s.settleQueued(); err != nil {
		return err
	}
	return s.finish()
}

func anyRule(v kv.View) (found bool, err error) {
	low := []byte{kv.TableRule}
	err = v.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
		found = true
		return false, nil
	})
	return found, err
}

func (s *settler) followEvent(e *changes.Followed) error {
	switch e.Kind {
	case changes.AttachmentAdded, changes.AttachmentRemoved:
		return s.followAttachment(e)
	case changes.DIDEnding:
		return s.endRulesOn(e.Ref, e.Purge)
	case changes.DIDDeleted:
		return s.followDeletion(e.Ref)
	case changes.FileFound:
		return s.restoreFoundFile(e.Ref)
	default:
		return nil
	}
}

// followAttachment updates the locks of a DID that was attached or detached, if rules apply to the collection. A
// detached DID may also have locks of rules that no longer reach the collection, because the collection is being
// removed, or was itself detached and its locks are not updated yet.
func (s *settler) followAttachment(e *changes.Followed) error {
	parent, found, err := did.Load(s.tx, e.Ref)
	if err != nil {
		return err
	}
	var rules []*Rule
	if found {
		if rules, err = s.collectionRules(e.Ref, parent); err != nil {
			return err
		}
	}
	if len(rules) == 0 {
		if e.Kind == changes.AttachmentAdded {
			return nil
		}
		pending, err := s.queue.anyUnsettled()
		if err != nil || found && !parent.Hidden && !pending {
			return err
		}
	}
	if e.DID == command.TypeFile && s.budget > 0 {
		if e.Kind == changes.AttachmentRemoved {
			return s.settleChild(e.Child, e.Ref, kv.Ref{}, nil)
		}
		return s.settleFile(e.Child, e.Ref, ruleNumbers(rules))
	}
	if len(rules) > rulesPerFile {
		return s.queue.enqueueUnderMany(e, rules)
	}
	waiting := ruleNumbers(rules)
	if e.Kind == changes.AttachmentRemoved {
		waiting = append(waiting, noRule)
	}
	return s.queue.enqueue(e.Child, waiting...)
}

// anyUnsettled reports whether any DID is queued for an update of its locks. Call it before the running command
// removes an entry from that queue: at feature level 10 and above, it scans the queue only once per command, and
// would miss the removal.
func (q *settleQueue) anyUnsettled() (_ bool, err error) {
	if !q.level10 || !q.scannedUnsettled {
		q.foundUnsettled, err = AnyUnsettled(q.tx)
		q.scannedUnsettled = true
	}
	return q.foundUnsettled || q.level10 && len(q.queued) > 0, err
}

// enqueueUnderMany queues the update of locks after a child DID was attached to, or detached from, a collection
// with many rules. Queueing each child with the list of these rules would repeat the long list. So an attachment
// queues the collection itself, once, and a detachment queues the child without a list of rules.
func (q *settleQueue) enqueueUnderMany(e *changes.Followed, rules []*Rule) error {
	switch {
	case e.Kind == changes.AttachmentRemoved:
		return q.enqueue(e.Child)
	case slices.Contains(q.queued, e.Ref):
		return nil
	default:
		return q.enqueue(e.Ref, ruleNumbers(rules)...)
	}
}

func ruleNumbers(rules []*Rule) []uint64 {
	all := make([]uint64, len(rules))
	for i, r := range rules {
		all[i] = r.Number
	}
	return all
}

// followReplica updates the lock counters of the rules on a replica whose state has changed. It also ends the
// replica's transfer request if the copy has arrived or failed.
func (s *settler) followReplica(e *changes.Followed) error {
	element, err := rse.GetShared(s.tx, e.RSE)
	if err != nil {
		return err
	}
	d, found, err := did.Load(s.tx, e.Ref)
	if err != nil || !found {
		return err
	}
	i, found := d.Replica(element.ID)
	if !found {
		return nil
	}
	was, is := command.ReplicaState(e.Old[0]), command.ReplicaState(e.New[0])
	if doubter, err := s.nonClaimantRule(&d.Replicas[i]); err != nil {
		return err
	} else if doubter != nil {
		s.unverified = append(s.unverified, e.Ref)
	} else if is != command.StateCopying {
		if err := s.endRequest(e.Ref, d, &d.Replicas[i]); err != nil {
			return err
		}
	}
	return s.moveLockCounts(d.Replicas[i].Locks, was, is)
}

// endRequest ends the transfer request of a replica that is no longer COPYING. If the transfer failed, the
// rules that lock the replica get its error.
func (s *settler) endRequest(ref kv.Ref, file *did.DID, replica *did.Replica) error {
	request, found, err := transfer.Load(s.tx, ref, replica.RSE)
	if err != nil {
		return err
	}
	if !found {
		if replica.State == command.StateUnavailable && replica.IsUpload() {
			return s.setLockErrors(replica, uploadFailed)
		}
		return nil
	}
	if replica.State == command.StateUnavailable && request.Error != "" {
		if err := s.setLockErrors(replica, request.Error); err != nil {
			return err
		}
	}
	if replica.State != command.StateAvailable {
		return transfer.Cancel(s.tx, s.at, ref, replica.RSE)
	}
	if s.level9 {
		if err := KeepTry(s.tx, s.at, s.loadRule, &transfer.Try{Request: *request, Done: true}, file); err != nil {
			return err
		}
	}
	return transfer.End(s.tx, ref, replica.RSE)
}

// uploadFailed is the error of a rule whose file a client registered but never uploaded.
const uploadFailed = "the upload of a file has not arrived: upload it again"

// setLockErrors sets the error message of every rule that locks a replica.
func (s *settler) setLockErrors(replica *did.Replica, failure string) error {
	for _, number := range replica.Locks {
		r, err := s.loadRule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.Error = failure
		}
	}
	return nil
}

// followDeletion ends the rules of a deleted DID, and removes its dataset locks.
func (s *settler) followDeletion(ref kv.Ref) error {
	locks, err := DatasetLocks(s.tx, ref)
	if err != nil {
		return err
	}
	for _, l := range locks {
		if err := s.unlockDataset(&l); err != nil {
			return err
		}
	}
	return s.endRulesOn(ref, false)
}

// endRulesOn starts to remove all rules on a DID. If purge is set, replicas that only these rules locked may be
// deleted at once. Since feature level 14, that spares applications' originals, unless the DID is the file itself.
func (s *settler) endRulesOn(ref kv.Ref, purge bool) error {
	rules, err := s.rulesOn(ref, command.TypeFile)
	if err != nil {
		return err
	}
	for _, r := range rules {
		if purge && !r.PurgeReplicas {
			r.PurgeReplicas, r.SparesOriginals = true, s.level14 && r.Type != command.TypeFile
		}
		if err := s.endRule(r); err != nil {
			return err
		}
	}
	return nil
}

// eachFile calls do for each file, and stops at the first error.
func eachFile(files []kv.Ref, do func(kv.Ref) error) error {
	for _, ref := range files {
		if err := do(ref); err != nil {
			return err
		}
	}
	return nil
}
