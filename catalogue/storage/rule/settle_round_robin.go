package rule

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// turnsPerStep is the number of equal shares (turns) into which a CarryOutRules command divides its budget, the work
// that it may spend on updating locks. Each turn serves one rule. Unused budget goes to further turns. With more
// turns, a command reads more records for the same number of files.
const turnsPerStep = 4

// noRule stands in for a rule number in the queue of DIDs whose locks need updating (kv.TableUnsettled), if no rule
// waits for the update. It also marks queue entries that remove locks, and so must be processed even if their rules
// are gone.
const noRule = 0

// turn identifies one rule, and its account, in the round robin that shares the work of updating locks among
// rules.
type turn struct {
	account uint32
	rule    uint64
}

func (t turn) prefix() []byte { return kv.AppendNumber(kv.IDKey(kv.TableTurn, t.account), t.rule) }

// systemTurn is the system key that stores the account whose queued lock updates were processed last. These updates
// are processed round-robin among accounts, and among the rules of each account.
const systemTurn = "turn"

func systemTurnOf(account uint32) string { return fmt.Sprint(systemTurn, "/", account) }

// turnKey returns the key that schedules the queued update of a DID's locks in the round robin among rules
// (kv.TableTurn). number is the rule that waits for the update, or noRule if none does.
func (q *settleQueue) turnKey(number uint64, ref kv.Ref) ([]byte, error) {
	r, err := q.loadRule(number)
	if err != nil {
		return nil, err
	}
	t := turn{rule: number}
	if r != nil {
		t.account = r.Account
	}
	return kv.AppendRef(t.prefix(), ref), nil
}

// addWaitingRule records that a rule waits for u, a queued update of the locks below a DID. number may be noRule,
// the placeholder for updates that no rule waits for. The caller stores u.
func (q *settleQueue) addWaitingRule(u *Unsettled, number uint64) error {
	r, err := q.loadRule(number)
	if err != nil || r == nil && (number != noRule || !q.level9) {
		return err
	}
	if r != nil {
		r.Unsettled++
	}
	u.Rules = append(u.Rules, number)
	if !q.level9 {
		return nil
	}
	key, err := q.turnKey(number, u.DID)
	if err == nil {
		q.tx.Put(key, nil)
	}
	return err
}

// maxSkippedTurns is the maximum number of rules that a command skips in the round robin of lock updates. One
// rule's updates may cost so much that the command is refused. The leader then retries with one rule at a time, and
// each retry says how many rules to skip, so that the costly rule does not block the others.
const maxSkippedTurns = 1000

// settleInTurns processes the queued lock updates round-robin, one rule at a time, until none is left or the
// budget is spent. If the parameter "only" is n > 0, it serves a single rule: the nth next one in the round
// robin.
func (s *settler) settleInTurns(only int) error {
	if err := s.queue.backfillTurns(s.budget); err != nil {
		return err
	}
	for range (only - 1) % maxSkippedTurns {
		if _, _, err := s.queue.nextTurn(); err != nil {
			return err
		}
	}
	share := max(s.budget/turnsPerStep, 1)
	for s.budget > 0 {
		next, found, err := s.queue.nextTurn()
		if err != nil || !found {
			return err
		}
		rest := s.budget - min(s.budget, share)
		s.budget -= rest
		if err := s.takeTurn(next); err != nil {
			return err
		}
		if only > 0 {
			return nil
		}
		s.budget += rest
	}
	return nil
}

// nextTurn advances the round robin: it returns the next account that has queued work, and that account's next rule.
func (q *settleQueue) nextTurn() (next turn, found bool, err error) {
	last, err := kv.SystemCount(q.tx, systemTurn)
	if err != nil {
		return next, false, err
	}
	accounts := []byte{kv.TableTurn}
	key, err := nextKeyWrapping(q.tx, accounts, kv.AppendID(nil, uint32(last)+1))
	if err != nil || key == nil {
		return next, false, err
	}
	if next.account, _, err = kv.ParseID(key[len(accounts):]); err != nil {
		return next, false, err
	}
	if last, err = kv.SystemCount(q.tx, systemTurnOf(next.account)); err != nil {
		return next, false, err
	}
	rules := kv.IDKey(kv.TableTurn, next.account)
	if key, err = nextKeyWrapping(q.tx, rules, kv.AppendNumber(nil, last+1)); err != nil {
		return next, false, err
	}
	next.rule, _, err = kv.ParseNumber(key[len(rules):])
	kv.PutSystemCount(q.tx, systemTurn, uint64(next.account))
	kv.PutSystemCount(q.tx, systemTurnOf(next.account), next.rule)
	return next, true, err
}

// nextKeyWrapping returns the first key with a prefix at or after prefix+from. If there is none, it wraps
// around to the first key with the prefix. It returns nil if no key has the prefix.
func nextKeyWrapping(v kv.View, prefix, from []byte) (first []byte, err error) {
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

// takeTurn processes the queued lock updates that one rule waits for, until none is left or the rule has used its
// share of the command's work limit.
func (s *settler) takeTurn(t turn) error {
	prefix := t.prefix()
	var from []byte
	for s.budget > 0 {
		key, err := nextKeyWrapping(s.tx, prefix, from)
		if err != nil || key == nil {
			return err
		}
		// Resume at this key. A scan from the beginning would have to skip every deleted key that the store has
		// not compacted yet.
		if s.level10 {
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
		// Delete a stale key of the round-robin schedule, whose lock update is no longer queued. Keys contain the
		// rule's account, so one stays behind if the rule moves to another account.
		if !found {
			s.tx.Delete(key)
			continue
		}
		halted, err := s.queue.allHalted(u.Rules)
		if err != nil {
			return err
		}
		do := s.settleEntry
		if halted {
			do = s.queue.completeEntry
		}
		if err := do(u); err != nil {
			return err
		}
	}
	return nil
}

// allHalted reports whether all rules that wait for a queued lock update have stopped locking files (Rule.Halted).
// The update can then be dropped, because a retry of such a rule starts again at the rule's DID.
func (q *settleQueue) allHalted(rules []uint64) (bool, error) {
	for _, number := range rules {
		r, err := q.loadRule(number)
		if err != nil || r == nil || !r.Halted || r.Ending || r.Tasks != 0 {
			return false, err
		}
	}
	return true, nil
}

// systemTurnsGiven is the system key that stores the progress of backfillTurns, which adds lock updates queued
// below feature level 9 to the round robin among rules. The value is the next key of kv.TableUnsettled to visit.
const systemTurnsGiven = "turns-given"

// rangeWithoutTurns returns the key range of the queue of lock updates (kv.TableUnsettled) that may hold entries
// from before feature level 9 that are not yet scheduled in the round robin among rules (kv.TableTurn).
func rangeWithoutTurns(v kv.View) (from, end []byte, err error) {
	from, found, err := v.Get(kv.SystemKey(systemTurnsGiven))
	if !found {
		from = []byte{kv.TableUnsettled}
	}
	return from, kv.PrefixEnd([]byte{kv.TableUnsettled}), err
}

// AllHaveTurns reports whether all lock updates that were queued before feature level 9 (in kv.TableUnsettled) have
// been added to the round-robin schedule that shares this work among rules (kv.TableTurn).
func AllHaveTurns(v kv.View) (bool, error) {
	from, end, err := rangeWithoutTurns(v)
	return bytes.Equal(from, end), err
}

// backfillTurns adds lock updates that were queued before feature level 9 to the round-robin schedule among rules
// (kv.TableTurn). The parameter most roughly limits the number of keys that it writes. Each command continues where
// the previous one stopped. Newer updates are scheduled when they are queued.
func (q *settleQueue) backfillTurns(most int) error {
	from, end, err := rangeWithoutTurns(q.tx)
	if err != nil || bytes.Equal(from, end) {
		return err
	}
	var old []*Unsettled
	next := end
	err = q.tx.Scan(from, end, func(key, value []byte) (bool, error) {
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
		if err := q.backfillTurn(u); err != nil {
			return err
		}
		q.tx.Put(unsettledKey(u.DID), AppendUnsettled(nil, u))
	}
	q.tx.Put(kv.SystemKey(systemTurnsGiven), next)
	return nil
}

// backfillTurn adds one queued lock update to the round-robin schedule (kv.TableTurn), once per rule that waits for
// it. It also schedules the update independently of any rule (noRule), because locks below its DID may need to be
// released even if those rules are gone.
func (q *settleQueue) backfillTurn(u *Unsettled) error {
	for i, number := range u.Rules {
		key, err := q.turnKey(number, u.DID)
		if err != nil {
			return err
		}
		if i == 0 {
			if _, has, err := q.tx.Get(key); err != nil || has {
				return err
			}
		}
		q.tx.Put(key, nil)
	}
	if slices.Contains(u.Rules, noRule) {
		return nil
	}
	return q.addWaitingRule(u, noRule)
}
