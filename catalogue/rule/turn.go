package rule

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// turnsPerStep is the number of turns per command for the work that the leader settles in steps. The next
// turn gets what others leave unused. With more turns, a command reads more to settle the same number of
// files.
const turnsPerStep = 4

// noRule stands in for a rule in entries of kv.TableUnsettled that no rule waits for, or that must
// be settled even if their rules are gone, because they remove locks.
const noRule = 0

// turn names whose entries are settled next: those that a rule of an account waits for.
type turn struct {
	account uint32
	rule    uint64
}

func (t turn) prefix() []byte { return kv.AppendNumber(kv.IDKey(kv.TableTurn, t.account), t.rule) }

// Accounts take turns, and so do the rules of each. The system table has who had the last one.
const systemTurn = "turn"

func systemTurnOf(account uint32) string { return fmt.Sprint(systemTurn, "/", account) }

// turnKey returns the key that gives a rule, or noRule, turns for an entry.
func (s *settler) turnKey(number uint64, ref kv.Ref) ([]byte, error) {
	r, err := s.rule(number)
	if err != nil {
		return nil, err
	}
	t := turn{rule: number}
	if r != nil {
		t.account = r.Account
	}
	return kv.AppendRef(t.prefix(), ref), nil
}

// await makes a rule, or noRule, wait for an entry. The caller stores the entry.
func (s *settler) await(u *Unsettled, number uint64) error {
	r, err := s.rule(number)
	if err != nil || r == nil && (number != noRule || !s.level9) {
		return err
	}
	if r != nil {
		r.Unsettled++
	}
	u.Rules = append(u.Rules, number)
	if !s.level9 {
		return nil
	}
	key, err := s.turnKey(number, u.DID)
	if err == nil {
		s.tx.Put(key, nil)
	}
	return err
}

// maxSkipped is more than the turns that a command leaves out before the one that it takes.
const maxSkipped = 1000

// workInTurns settles entries of any command until none is left or this one has done its share. If only is not 0,
// it takes that one of the next turns alone.
func (s *settler) workInTurns(only int) error {
	if err := s.giveTurns(s.left); err != nil {
		return err
	}
	for range (only - 1) % maxSkipped {
		if _, _, err := s.nextTurn(); err != nil {
			return err
		}
	}
	share := max(s.left/turnsPerStep, 1)
	for s.left > 0 {
		next, found, err := s.nextTurn()
		if err != nil || !found {
			return err
		}
		rest := s.left - min(s.left, share)
		s.left -= rest
		if err := s.take(next); err != nil {
			return err
		}
		if only > 0 {
			return nil
		}
		s.left += rest
	}
	return nil
}

// nextTurn returns who is next: the account after the one that had the last turn, and the rule after the one
// that had the account's last turn.
func (s *settler) nextTurn() (next turn, found bool, err error) {
	last, err := kv.SystemCount(s.tx, systemTurn)
	if err != nil {
		return next, false, err
	}
	accounts := []byte{kv.TableTurn}
	key, err := firstFrom(s.tx, accounts, kv.AppendID(nil, uint32(last)+1))
	if err != nil || key == nil {
		return next, false, err
	}
	if next.account, _, err = kv.ParseID(key[len(accounts):]); err != nil {
		return next, false, err
	}
	if last, err = kv.SystemCount(s.tx, systemTurnOf(next.account)); err != nil {
		return next, false, err
	}
	rules := kv.IDKey(kv.TableTurn, next.account)
	if key, err = firstFrom(s.tx, rules, kv.AppendNumber(nil, last+1)); err != nil {
		return next, false, err
	}
	next.rule, _, err = kv.ParseNumber(key[len(rules):])
	kv.PutSystemCount(s.tx, systemTurn, uint64(next.account))
	kv.PutSystemCount(s.tx, systemTurnOf(next.account), next.rule)
	return next, true, err
}

// firstFrom returns the first key with a prefix whose rest is at least from, else the first key
// with the prefix, or nil.
func firstFrom(v kv.View, prefix, from []byte) (first []byte, err error) {
	for _, low := range [...][]byte{slices.Concat(prefix, from), prefix} {
		err := v.Scan(low, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
			first = slices.Clone(key)
			return false, nil
		})
		if err != nil || first != nil {
			return first, err
		}
	}
	return nil, nil
}

// take settles what a rule waits for until nothing is left or the turn is over.
func (s *settler) take(t turn) error {
	prefix := t.prefix()
	var from []byte
	for s.left > 0 {
		key, err := firstFrom(s.tx, prefix, from)
		if err != nil || key == nil {
			return err
		}
		if s.level10 { // a scan from the beginning steps over every deleted key that the store has not compacted yet
			from = key[len(prefix):]
		}
		ref, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return err
		}
		u, found, err := loadUnsettled(s.tx, ref)
		if err != nil {
			return err
		}
		if !found { // the rule belonged to another account when it began to wait
			s.tx.Delete(key)
			continue
		}
		halted, err := s.haveHalted(u.Rules)
		if err != nil {
			return err
		}
		do := s.settle
		if halted {
			do = s.settled
		}
		if err := do(u); err != nil {
			return err
		}
	}
	return nil
}

// haveHalted reports whether an entry is of no use now: only rules without room wait for it, and these begin
// from the top when they are tried again.
func (s *settler) haveHalted(rules []uint64) (bool, error) {
	for _, number := range rules {
		r, err := s.rule(number)
		if err != nil || r == nil || !r.Halted || r.Ending || r.Tasks != 0 {
			return false, err
		}
	}
	return true, nil
}

// systemTurnsGiven names the stored key in kv.TableUnsettled from which giveTurns continues.
const systemTurnsGiven = "turns-given"

// untilTurns returns the key in kv.TableUnsettled from which on entries may lack turns, and the end of the table.
func untilTurns(v kv.View) (from, end []byte, err error) {
	from, found, err := v.Get(kv.SystemKey(systemTurnsGiven))
	if !found {
		from = []byte{kv.TableUnsettled}
	}
	return from, kv.PrefixEnd([]byte{kv.TableUnsettled}), err
}

// AllHaveTurns reports whether no entry of kv.TableUnsettled lacks turns because it is from before kv.Level9.
func AllHaveTurns(v kv.View) (bool, error) {
	from, end, err := untilTurns(v)
	return bytes.Equal(from, end), err
}

// giveTurns gives turns to entries that were written before kv.Level9. Each command continues where
// the last one stopped and gives about most turns, until all entries are done. Newer entries have
// turns from the start.
func (s *settler) giveTurns(most int) error {
	from, end, err := untilTurns(s.tx)
	if err != nil || bytes.Equal(from, end) {
		return err
	}
	var old []*Unsettled
	next := end
	err = s.tx.Scan(from, end, func(key, value []byte) (bool, error) {
		if most <= 0 {
			next = slices.Clone(key)
			return false, nil
		}
		u, err := ParseUnsettled(key, value)
		if err != nil {
			return false, err
		}
		old = append(old, u)
		most -= 1 + len(u.Rules)
		return true, nil
	})
	if err != nil {
		return err
	}
	for _, u := range old {
		if err := s.giveTurn(u); err != nil {
			return err
		}
		s.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
	}
	s.tx.Put(kv.SystemKey(systemTurnsGiven), next)
	return nil
}

// giveTurn does that for one entry, unless it has turns. There may be locks to remove below it, so noRule waits too.
func (s *settler) giveTurn(u *Unsettled) error {
	for i, number := range u.Rules {
		key, err := s.turnKey(number, u.DID)
		if err != nil {
			return err
		}
		if i == 0 {
			if _, has, err := s.tx.Get(key); err != nil || has {
				return err
			}
		}
		s.tx.Put(key, nil)
	}
	if slices.Contains(u.Rules, noRule) {
		return nil
	}
	return s.await(u, noRule)
}
