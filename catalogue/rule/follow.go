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

// filesAtOnce is the maximum number of files that a client's command settles itself. CarryOutRules does the rest.
const filesAtOnce = 1000

// Follow makes rules follow what the running command has done. The state machine calls it after each
// command that was not refused. It costs nothing if no rule can be concerned.
func Follow(tx changes.Tx, at kv.Stamp) error {
	followed := tx.Followed()
	if len(followed) == 0 {
		return nil
	}
	if err := checkAttached(tx, at, followed); err != nil {
		return err
	}
	exists, err := anyRule(tx)
	if err != nil || !exists {
		return err
	}
	s, err := newSettler(tx, at, filesAtOnce)
	if err != nil {
		return err
	}
	// Locks are counted by the state of their replica, so all states come first.
	var bad, supplied []kv.Ref
	for i := range followed {
		e := &followed[i]
		s.chance = max(s.chance, retryCauseIn(e))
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
	if err := eachFile(s.doubted, s.doubtClaims); err != nil {
		return err
	}
	for i := range followed {
		if err := s.follow(&followed[i]); err != nil {
			return err
		}
	}
	if err := eachFile(bad, s.recover); err != nil {
		return err
	}
	if err := eachFile(supplied, s.supply); err != nil {
		return err
	}
	if err := s.workFresh(); err != nil {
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

func (s *settler) follow(e *changes.Followed) error {
	switch e.Kind {
	case changes.AttachmentAdded, changes.AttachmentRemoved:
		return s.followAttachment(e)
	case changes.DIDEnding:
		return s.endAll(e.Ref, e.Purge)
	case changes.DIDDeleted:
		return s.followDeletion(e.Ref)
	case changes.FileFound:
		return s.welcome(e.Ref)
	default:
		return nil
	}
}

// followAttachment settles what has been attached or detached, if rules apply to the collection. A
// detached DID may also have locks of rules to which no way leads from the collection any more: it is
// being removed, or has been detached itself and is not settled yet.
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
	dataset := e.Ref
	if e.Kind == changes.AttachmentRemoved {
		dataset = kv.Ref{}
	}
	if len(rules) == 0 {
		if e.Kind == changes.AttachmentAdded {
			return nil
		}
		pending, err := s.anyPending()
		if err != nil || found && !parent.Hidden && !pending {
			return err
		}
	}
	if e.DID == command.TypeFile && s.left > 0 {
		if e.Kind == changes.AttachmentRemoved {
			return s.settleFile(e.Child, dataset, nil)
		}
		return s.settleFile(e.Child, dataset, numbers(rules))
	}
	if len(rules) > freeRules {
		return s.enqueueUnderMany(e, rules)
	}
	waiting := numbers(rules)
	if e.Kind == changes.AttachmentRemoved {
		waiting = append(waiting, noRule)
	}
	return s.enqueue(e.Child, waiting...)
}

// anyPending is AnyUnsettled for a command that has not settled an entry yet. Since kv.Level10, it scans only once.
func (s *settler) anyPending() (_ bool, err error) {
	if !s.level10 || !s.askedPending {
		s.pending, err = AnyUnsettled(s.tx)
		s.askedPending = true
	}
	return s.pending || s.level10 && len(s.fresh) > 0, err
}

// enqueueUnderMany does the same as enqueue for a child of a collection with many rules. Each entry
// would name them all, so the collection has one entry for what was attached, and no rule waits for
// what was detached.
func (s *settler) enqueueUnderMany(e *changes.Followed, rules []*Rule) error {
	switch {
	case e.Kind == changes.AttachmentRemoved:
		return s.enqueue(e.Child)
	case slices.Contains(s.fresh, e.Ref):
		return nil
	default:
		return s.enqueue(e.Ref, numbers(rules)...)
	}
}

func numbers(rules []*Rule) []uint64 {
	all := make([]uint64, len(rules))
	for i, r := range rules {
		all[i] = r.Number
	}
	return all
}

// followReplica moves the locks on a replica whose state has changed, and ends its request if the
// copy is there or has failed.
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
	if doubter, err := s.doubter(&d.Replicas[i]); err != nil {
		return err
	} else if doubter != nil {
		s.doubted = append(s.doubted, e.Ref)
	} else if is != command.StateCopying {
		if err := s.endRequest(e.Ref, d, &d.Replicas[i]); err != nil {
			return err
		}
	}
	return s.countLocks(d.Replicas[i].Locks, was, is)
}

// endRequest ends the request for a replica that is no longer copied. If movers have given up, the
// rules say why.
func (s *settler) endRequest(ref kv.Ref, file *did.DID, replica *did.Replica) error {
	request, found, err := transfer.Load(s.tx, ref, replica.RSE)
	if err != nil {
		return err
	}
	if !found {
		if replica.State == command.StateUnavailable && replica.IsUpload() {
			return s.explain(replica, uploadFailed)
		}
		return nil
	}
	if replica.State == command.StateUnavailable && request.Error != "" {
		if err := s.explain(replica, request.Error); err != nil {
			return err
		}
	}
	if replica.State != command.StateAvailable {
		return transfer.Cancel(s.tx, s.at, ref, replica.RSE)
	}
	if s.level9 {
		if err := KeepTry(s.tx, s.at, s.rule, &transfer.Try{Request: *request, Done: true}, file); err != nil {
			return err
		}
	}
	return transfer.End(s.tx, ref, replica.RSE)
}

// uploadFailed is the error of a rule for a file that a client was to upload.
const uploadFailed = "the upload of a file has not arrived: upload it again"

// explain gives the rules that lock a replica an error.
func (s *settler) explain(replica *did.Replica, failure string) error {
	for _, number := range replica.Locks {
		r, err := s.rule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.Error = failure
		}
	}
	return nil
}

// followDeletion ends the rules of a DID that is gone, and removes the locks on it.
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
	return s.endAll(ref, false)
}

// endAll begins the end of all rules on a DID. purge lets replicas be deleted at once that only these
// have locked.
func (s *settler) endAll(ref kv.Ref, purge bool) error {
	rules, err := s.rulesOn(ref, command.TypeFile)
	if err != nil {
		return err
	}
	for _, r := range rules {
		r.PurgeReplicas = r.PurgeReplicas || purge
		if err := s.end(r); err != nil {
			return err
		}
	}
	return nil
}

// eachFile calls a function for each file, until it fails.
func eachFile(files []kv.Ref, do func(kv.Ref) error) error {
	for _, ref := range files {
		if err := do(ref); err != nil {
			return err
		}
	}
	return nil
}
