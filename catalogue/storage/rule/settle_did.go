package rule

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Unsettled is an entry in the queue of lock updates (kv.TableUnsettled). It names a DID whose locks, or those of
// the files below it, may not agree with the replication rules yet.
type Unsettled struct {
	// DID is the queued DID. It is stored in the key.
	DID kv.Ref
	// After is the last child of the DID whose locks were updated, or the zero reference. Work resumes after it.
	After kv.Ref
	// Rules are the numbers of the rules that wait for this DID's locks to be updated. Each of these rules counts
	// this entry among its pending updates. The list may also have the placeholder noRule, which means that the
	// update is needed even if all these rules are deleted.
	Rules []uint64
}

const unsettledFormat = 1

func unsettledKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableUnsettled}, ref) }

// AppendUnsettled appends the stored form of an entry in the queue of lock updates. ParseUnsettled decodes it.
func AppendUnsettled(b []byte, u *Unsettled) []byte {
	b = binary.AppendUvarint(append(b, unsettledFormat), uint64(u.After.Scope))
	b = kv.AppendString(b, u.After.Name)
	b = binary.AppendUvarint(b, uint64(len(u.Rules)))
	for _, rule := range u.Rules {
		b = binary.AppendUvarint(b, rule)
	}
	return b
}

// ParseUnsettled decodes an entry in the queue of lock updates from its key and its value.
func ParseUnsettled(key, value []byte) (*Unsettled, error) {
	ref, err := kv.ParseRef(key[1:])
	if err != nil {
		return nil, err
	}
	r := kv.NewRecordReader(value, unsettledFormat)
	u := &Unsettled{DID: ref, After: kv.Ref{Scope: r.Uint32(), Name: r.Text()}}
	for range r.Count(1) {
		u.Rules = append(u.Rules, r.Uvarint())
	}
	return u, kv.RecordError(r.Done(), "unsettled DID", fmt.Sprintf("%d:%s", ref.Scope, ref.Name))
}

// loadUnsettled returns a DID's entry in the queue of lock updates, or false if there is none.
func loadUnsettled(v kv.View, ref kv.Ref) (*Unsettled, bool, error) {
	key := unsettledKey(ref)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return nil, false, err
	}
	u, err := ParseUnsettled(key, b)
	return u, err == nil, err
}

// AnyUnsettled reports whether any DID is queued in kv.TableUnsettled for the leader to update its locks.
func AnyUnsettled(v kv.View) (bool, error) {
	low, found := []byte{kv.TableUnsettled}, false
	err := v.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
		found = true
		return false, nil
	})
	return found, err
}

// settleQueue maintains the queue of DIDs whose locks must be updated: the entries in kv.TableUnsettled, and the keys
// in kv.TableTurn that schedule them by account and rule. It changes no locks.
type settleQueue struct {
	*commandState
	// queued lists the DIDs that the running command itself has added to the queue of lock updates.
	queued []kv.Ref
	// foundUnsettled caches whether the queue of lock updates had any entry when it was last scanned. It is valid
	// if scannedUnsettled is set.
	foundUnsettled, scannedUnsettled bool
}

// enqueue adds a DID to the queue of lock updates (kv.TableUnsettled), and records that the given rules wait for
// that update. If the DID is already queued, its update starts again from its first child.
func (q *settleQueue) enqueue(ref kv.Ref, rules ...uint64) error {
	u, found, err := loadUnsettled(q.tx, ref)
	switch {
	case err != nil:
		return err
	case !found:
		u = &Unsettled{DID: ref}
	case q.level9:
		if err := q.backfillTurn(u); err != nil {
			return err
		}
	}
	u.After = kv.Ref{}
	if len(rules) == 0 {
		rules = []uint64{noRule}
	}
	there := make(map[uint64]bool, len(u.Rules))
	for _, number := range u.Rules {
		there[number] = true
	}
	for _, number := range rules { // rules has no duplicates
		if there[number] {
			continue
		}
		if err := q.addWaitingRule(u, number); err != nil {
			return err
		}
	}
	q.tx.Put(unsettledKey(ref), AppendUnsettled(nil, u))
	q.queued = append(q.queued, ref)
	return nil
}

// settleQueued updates the locks of the DIDs that this command has queued, until the command has examined as many
// files as it may. It leaves other entries alone, so that a client's command does not do other clients' work.
func (s *settler) settleQueued() error {
	for s.budget > 0 && len(s.queue.queued) > 0 {
		ref := s.queue.queued[len(s.queue.queued)-1]
		u, found, err := loadUnsettled(s.tx, ref)
		if err != nil {
			return err
		}
		if !found {
			s.queue.queued = s.queue.queued[:len(s.queue.queued)-1]
			continue
		}
		if err := s.settleEntry(u); err != nil {
			return err
		}
	}
	return nil
}

// settleBacklog works through the queue of DIDs whose replica locks must be updated, whichever command queued them.
// It stops when the queue is empty or the command has examined as many files as it may. Below feature level 9, it
// takes the DIDs in key order. Since feature level 9, it serves the waiting replication rules round-robin; if the
// parameter "only" is n > 0, it skips n-1 turns of the round robin and serves a single rule.
func (s *settler) settleBacklog(only int) error {
	if s.level9 {
		return s.settleInTurns(only)
	}
	for s.budget > 0 {
		var next *Unsettled
		low := []byte{kv.TableUnsettled}
		err := s.tx.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (more bool, err error) {
			next, err = ParseUnsettled(key, value)
			return false, err
		})
		if err != nil || next == nil {
			return err
		}
		if err := s.settleEntry(next); err != nil {
			return err
		}
	}
	return nil
}

// settleEntry works on one DID in the queue of lock updates. It updates the locks of a file, or of as many children
// of a collection as the command's work limit allows. Children that are collections are queued.
func (s *settler) settleEntry(u *Unsettled) error {
	d, found, err := did.Load(s.tx, u.DID)
	switch {
	case err != nil:
		return err
	case !found:
		return s.queue.completeEntry(u)
	case d.Type == command.TypeFile:
		out := true
		if d.Lost {
			out, err = s.leaveDatasets(u.DID, d)
		} else {
			err = s.settleWaitingFile(u)
		}
		if err != nil || !out {
			return err
		}
		return s.queue.completeEntry(u)
	case d.Type == command.TypeDataset:
		before := s.budget
		if d, err = s.splitOntoDataset(u, d); err != nil {
			return err
		}
		if err := s.settleDataset(u.DID, d, u.Rules); err != nil {
			return err
		}
		ahead := s.budgetAdvance(before)
		s.budget += ahead
		defer func() { s.budget -= ahead }()
	}
	children, err := s.nextChildren(u)
	if err != nil {
		return err
	}
	if d.Type == command.TypeDataset {
		if err := s.above.LookAhead(children); err != nil {
			return err
		}
	}
	for _, child := range children {
		if s.budget <= 0 {
			s.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
			return nil
		}
		if child.Type == command.TypeFile {
			err = s.settleFile(child.Ref, u.DID, u.Rules)
		} else {
			s.budget--
			s.chargeBudget(len(u.Rules), 0)
			err = s.queue.enqueue(child.Ref, u.Rules...)
		}
		if err != nil {
			return err
		}
		u.After = child.Ref
	}
	if len(children) == childBatchSize {
		s.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
		return nil
	}
	return s.queue.completeEntry(u)
}

// settleWaitingFile updates the locks of a file that is itself in the queue of lock updates. If a rule on a
// collection waits for that update, the file may have been detached from the collection. Its locks are then checked
// against all rules, not only the waiting ones.
func (s *settler) settleWaitingFile(u *Unsettled) error {
	waiting := u.Rules
	if s.level10 {
		rules, err := s.rulesByNumber(waiting)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(rules, func(r *Rule) bool { return r.DID != u.DID }) {
			waiting = append(slices.Clone(waiting), noRule)
		}
	}
	return s.settleFile(u.DID, kv.Ref{}, waiting)
}

// maxBudgetAdvance is the number of a dataset's files that a command may lock even if it has used up its work limit
// on choosing the dataset's RSEs. This ensures that each command makes progress.
const maxBudgetAdvance = 100

// budgetAdvance returns how many files a command may lock beyond its budget (the number of files that it may still
// examine), after choosing a dataset's RSEs has used up part of that budget. before is the budget before the
// choice. Without the advance, each command could spend its whole budget on the same choice, and never lock a file.
func (s *settler) budgetAdvance(before int) (files int) {
	if !s.level9 {
		return 0
	}
	return max(min(before, maxBudgetAdvance)-s.budget, 0)
}

// childBatchSize is the number of a collection's children that are read at a time before their locks are updated.
// Reading and updating alternate, because a scan of the store must not continue after a write.
const childBatchSize = 1000

func (s *settler) nextChildren(u *Unsettled) (children []did.ChildRef, err error) {
	prefix := did.ChildrenPrefix(u.DID)
	low := prefix
	if u.After != (kv.Ref{}) {
		low = append(kv.AppendRef(slices.Clone(prefix), u.After), 0)
	}
	err = s.tx.Scan(low, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		ref, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return false, err
		}
		a, err := did.ParseAttachment(value)
		children = append(children, did.ChildRef{Ref: ref, Type: a.Child})
		return len(children) < childBatchSize, err
	})
	return children, err
}

// completeEntry removes a DID from the queue of lock updates, and records in each rule that waited for this update
// that it is done.
func (q *settleQueue) completeEntry(u *Unsettled) error {
	q.tx.Delete(unsettledKey(u.DID))
	q.budget--
	for _, number := range u.Rules {
		if q.level9 {
			key, err := q.turnKey(number, u.DID)
			if err != nil {
				return err
			}
			q.tx.Delete(key)
		}
		r, err := q.loadRule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.Unsettled--
		}
	}
	return nil
}

// settleDataset adds and removes the locks on a dataset itself, as opposed to those on its files' replicas, so that
// they match the replication rules that apply to the dataset.
func (s *settler) settleDataset(ref kv.Ref, d *did.DID, waiting []uint64) error {
	rules, all, err := s.rulesToSettle(ref, d, waiting)
	if err != nil {
		return err
	}
	locks, err := DatasetLocks(s.tx, ref)
	if err != nil {
		return err
	}
	applies := ruleSet(rules)
	for _, l := range locks {
		if !all && !applies(l.Rule) {
			continue
		}
		r, err := s.loadRule(l.Rule)
		if err != nil {
			return err
		}
		if r == nil || !applies(l.Rule) || !r.keepsLocks() {
			if err := s.unlockDataset(&l); err != nil {
				return err
			}
		}
	}
	for _, r := range rules {
		if r.addsLocks() && r.Grouping != command.GroupNone {
			if _, err := s.lockDataset(r, ref, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// unlockDataset removes the lock of a rule on a dataset.
func (s *settler) unlockDataset(l *DatasetLock) error {
	s.tx.Delete(datasetLockKey(l.Dataset, l.Rule))
	s.reindexDatasetLock(*l, l.RSEs, nil)
	s.lastTargets = datasetTargets{}
	r, err := s.loadRule(l.Rule)
	if err == nil && r != nil {
		r.DatasetLocks--
	}
	return err
}
