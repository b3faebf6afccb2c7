package rule

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Unsettled is an entry of kv.TableUnsettled: a DID below which locks may not agree with the rules.
type Unsettled struct {
	// DID is in the key.
	DID kv.Ref
	// After is the last child that has been looked at, or the zero reference.
	After kv.Ref
	// Rules are the numbers of the rules that wait for the entry (Rule.Unsettled), with noRule if
	// it must be settled even without them.
	Rules []uint64
}

const unsettledFormat = 1

func unsettledKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableUnsettled}, ref) }

// AppendUnsettled appends the record of an entry, which ParseUnsettled reads.
func AppendUnsettled(b []byte, u *Unsettled) []byte {
	b = binary.AppendUvarint(append(b, unsettledFormat), uint64(u.After.Scope))
	b = kv.AppendString(b, u.After.Name)
	b = binary.AppendUvarint(b, uint64(len(u.Rules)))
	for _, rule := range u.Rules {
		b = binary.AppendUvarint(b, rule)
	}
	return b
}

// ParseUnsettled decodes an entry from its key and its value.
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

// loadUnsettled returns the entry about a DID, or false if there is none.
func loadUnsettled(v kv.View, ref kv.Ref) (*Unsettled, bool, error) {
	key := unsettledKey(ref)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return nil, false, err
	}
	u, err := ParseUnsettled(key, b)
	return u, err == nil, err
}

// AnyUnsettled reports whether the leader has locks to bring into agreement with the rules.
func AnyUnsettled(v kv.View) (bool, error) {
	low, found := []byte{kv.TableUnsettled}, false
	err := v.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
		found = true
		return false, nil
	})
	return found, err
}

// enqueue marks the locks below a DID as unsettled. The given rules wait for that. An existing
// entry starts again.
func (s *settler) enqueue(ref kv.Ref, rules ...uint64) error {
	u, found, err := loadUnsettled(s.tx, ref)
	switch {
	case err != nil:
		return err
	case !found:
		u = &Unsettled{DID: ref}
	case s.level9:
		if err := s.giveTurn(u); err != nil {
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
	for _, number := range rules { // each comes once
		if there[number] {
			continue
		}
		if err := s.await(u, number); err != nil {
			return err
		}
	}
	s.tx.Put(unsettledKey(ref), AppendUnsettled(nil, u))
	s.fresh = append(s.fresh, ref)
	return nil
}

// workFresh settles what the command itself has put into the table, as far as it may: a client's
// command does not pay for others.
func (s *settler) workFresh() error {
	for s.left > 0 && len(s.fresh) > 0 {
		ref := s.fresh[len(s.fresh)-1]
		u, found, err := loadUnsettled(s.tx, ref)
		if err != nil {
			return err
		}
		if !found {
			s.fresh = s.fresh[:len(s.fresh)-1]
			continue
		}
		if err := s.settle(u); err != nil {
			return err
		}
	}
	return nil
}

// work settles entries of any command until none is left or this one has done its share. Before
// kv.Level9, it did so in the order of their DIDs. only is 0, or which of the next turns to take alone.
func (s *settler) work(only int) error {
	if s.level9 {
		return s.workInTurns(only)
	}
	for s.left > 0 {
		var next *Unsettled
		low := []byte{kv.TableUnsettled}
		err := s.tx.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (more bool, err error) {
			next, err = ParseUnsettled(key, value)
			return false, err
		})
		if err != nil || next == nil {
			return err
		}
		if err := s.settle(next); err != nil {
			return err
		}
	}
	return nil
}

// settle makes the locks of a file agree with the rules. Of a collection it does that for as many
// children as the command may look at, and puts collections among them into the table.
func (s *settler) settle(u *Unsettled) error {
	d, found, err := did.Load(s.tx, u.DID)
	switch {
	case err != nil:
		return err
	case !found:
		return s.settled(u)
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
		return s.settled(u)
	case d.Type == command.TypeDataset:
		before := s.left
		if d, err = s.split(u, d); err != nil {
			return err
		}
		if err := s.settleDataset(u.DID, d, u.Rules); err != nil {
			return err
		}
		ahead := s.inAdvance(before)
		s.left += ahead
		defer func() { s.left -= ahead }()
	}
	children, err := s.children(u)
	if err != nil {
		return err
	}
	if d.Type == command.TypeDataset {
		if err := s.above.LookAhead(children); err != nil {
			return err
		}
	}
	for _, child := range children {
		if s.left <= 0 {
			s.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
			return nil
		}
		if child.Type == command.TypeFile {
			err = s.settleFile(child.Ref, u.DID, u.Rules)
		} else {
			s.left--
			s.charge(len(u.Rules), 0)
			err = s.enqueue(child.Ref, u.Rules...)
		}
		if err != nil {
			return err
		}
		u.After = child.Ref
	}
	if len(children) == childrenAtOnce {
		s.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
		return nil
	}
	return s.settled(u)
}

// settleWaitingFile settles a file that has an entry of its own. The file may have left the collections whose rules
// wait for it, so it is settled for all rules unless only its own wait.
func (s *settler) settleWaitingFile(u *Unsettled) error {
	waiting := u.Rules
	if s.level10 {
		rules, err := s.numbered(waiting)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(rules, func(r *Rule) bool { return r.DID != u.DID }) {
			waiting = append(slices.Clone(waiting), noRule)
		}
	}
	return s.settleFile(u.DID, kv.Ref{}, waiting)
}

// filesInAdvance is the number of files of a dataset that a command may examine even after the survey has
// used up its turn.
const filesInAdvance = 100

// inAdvance returns how many files a command may look at in advance, because choosing RSEs for their dataset has
// cost what was left before. Else the next command would begin with the same survey, and never get to a file.
func (s *settler) inAdvance(before int) (files int) {
	if !s.level9 {
		return 0
	}
	return max(min(before, filesInAdvance)-s.left, 0)
}

// childrenAtOnce is the number of children that settle reads before it handles them: settling a child writes,
// and a scan must not continue across writes.
const childrenAtOnce = 1000

func (s *settler) children(u *Unsettled) (children []did.ChildRef, err error) {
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
		return len(children) < childrenAtOnce, err
	})
	return children, err
}

// settled deletes an entry and tells the rules that waited for it.
func (s *settler) settled(u *Unsettled) error {
	s.tx.Delete(unsettledKey(u.DID))
	s.left--
	for _, number := range u.Rules {
		if s.level9 {
			key, err := s.turnKey(number, u.DID)
			if err != nil {
				return err
			}
			s.tx.Delete(key)
		}
		r, err := s.rule(number)
		if err != nil {
			return err
		}
		if r != nil {
			r.Unsettled--
		}
	}
	return nil
}

// settleDataset makes the locks on a dataset itself agree with the rules.
func (s *settler) settleDataset(ref kv.Ref, d *did.DID, waiting []uint64) error {
	rules, all, err := s.concerned(ref, d, waiting)
	if err != nil {
		return err
	}
	locks, err := DatasetLocks(s.tx, ref)
	if err != nil {
		return err
	}
	applies := among(rules)
	for _, l := range locks {
		if !all && !applies(l.Rule) {
			continue
		}
		r, err := s.rule(l.Rule)
		if err != nil {
			return err
		}
		if r == nil || !applies(l.Rule) || !r.keeps() {
			if err := s.unlockDataset(&l); err != nil {
				return err
			}
		}
	}
	for _, r := range rules {
		if r.follows() && r.Grouping != command.GroupNone {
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
	s.last = datasetTargets{}
	r, err := s.rule(l.Rule)
	if err == nil && r != nil {
		r.DatasetLocks--
	}
	return err
}
