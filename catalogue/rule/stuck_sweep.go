package rule

import (
	"bytes"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Since kv.Level9, a stuck rule does not wait for its time if what it lacked may be there. A command that brings
// something which rules can lack asks for a sweep: in its next steps, the leader looks through the stuck rules, and
// retries those that may get further now.

// sweep is the progress of looking through the stuck rules, and the request for the next time.
type sweep struct {
	// Asked is the cause for a retry that has arisen since the sweep began. Running is the cause of the current sweep.
	Asked, Running retryCause
	// Began is the start of the sweep, and Next the time at which it continues or the next one starts. Both
	// are log times in microseconds.
	Began, Next int64
	// After is the last key of kv.TableRuleWake that was looked at.
	After []byte
}

// retryCause is a change that may unblock stuck rules.
type retryCause byte

const (
	noRetryCause retryCause = iota
	// newRoom concerns rules that lack locks: there may be quota or free space, or another RSE to choose.
	newCapacity
	// newAccess concerns stuck copies as well: an RSE can be read or written again.
	newAccess
)

const (
	// sweptAtOnce is the maximum number of rules that one command examines. If it has retried any, the sweep
	// goes on after stepPause, in microseconds: the retried rules have their turns first.
	sweptAtOnce       = 1000
	stepPause   int64 = 1_000_000
	// sweepCost is the number of rules that can be examined in the time that it takes to settle a file,
	// excluding the cost of finding the RSEs where a rule may lock.
	sweepCost = 8
	// sweepShare is the part of a command's files that a sweep may use up. The rest is for rules that have their turns.
	sweepShare = 2
	// sweepPause is the time between two sweeps at least. After a longer one, it is sweepRest times as long as that
	// took, up to repairPause.
	sweepPause, sweepRest int64 = 10 * 1_000_000, 10
	// earlyShare is the part of its pause that a rule waits in any case after it has failed.
	earlyShare = 60
)

// systemSweep is the stored name of the system key with the sweep.
const systemSweep = "stuck-sweep"

func loadSweep(v kv.View) (w sweep, err error) {
	b, found, err := v.Get(kv.SystemKey(systemSweep))
	if err != nil || !found {
		return w, err
	}
	r := kv.NewRecordReader(b, kv.SystemFormat)
	w = sweep{Asked: retryCause(r.Byte()), Running: retryCause(r.Byte()), Began: r.Varint(), Next: r.Varint()}
	w.After = bytes.Clone(r.Take(r.Uvarint()))
	return w, kv.RecordError(r.Done(), "progress", systemSweep)
}

func putSweep(tx kv.Writer, w *sweep) {
	b := []byte{kv.SystemFormat, byte(w.Asked), byte(w.Running)}
	b = binary.AppendVarint(binary.AppendVarint(b, w.Began), w.Next)
	tx.Put(kv.SystemKey(systemSweep), kv.AppendString(b, string(w.After)))
}

// isDue reports whether stuck rules are to be looked at.
func (w *sweep) isDue(now int64) bool {
	return max(w.Asked, w.Running) != noRetryCause && w.Next <= now
}

// retryCauseIn returns what an event brings that stuck rules may have lacked.
func retryCauseIn(e *changes.Followed) retryCause {
	switch e.Kind {
	case changes.RSEBack:
		return newAccess
	case changes.ReplicaDeleted, changes.RSEAdded, changes.RSEChanged, changes.AccountChanged:
		return newCapacity
	default:
		return noRetryCause
	}
}

// askForSweep has the stuck rules looked at, if there are any.
func askForSweep(tx changes.Tx, what retryCause) error {
	if what == noRetryCause {
		return nil
	}
	w, err := loadSweep(tx)
	if err != nil || w.Asked >= what {
		return err
	}
	if waiting, err := kv.HasPrefix(tx, []byte{kv.TableRuleWake}); err != nil || !waiting {
		return err
	}
	w.Asked = what
	putSweep(tx, &w)
	return nil
}

// sweepStuck goes on with the sweep, or begins the next one. turn is that of the command (command.CarryOutRules).
func (s *settler) sweepStuck(turn int) error {
	w, err := loadSweep(s.tx)
	if err != nil || !w.isDue(s.at.Time) {
		return err
	}
	if w.Running == noRetryCause {
		w = sweep{Running: w.Asked, Began: s.at.Time}
	}
	keys, err := s.waitingAfter(w.After)
	if err != nil {
		return err
	}
	w.Next = s.at.Time
	looked, err := s.lookAt(keys, &w, turn)
	if err != nil {
		return err
	}
	if looked == len(keys) && looked < sweptAtOnce {
		w = sweep{Asked: w.Asked, Next: s.at.Time + min(max(sweepPause, sweepRest*(s.at.Time-w.Began)), repairPause)}
	}
	putSweep(s.tx, &w)
	return nil
}

// lookAt retries those of some stuck rules that may get further, until the sweep has used up its share, and returns
// how many it has looked at. That is at least one, so that each command makes progress.
//
// After a refusal, it looks at one rule alone. If that is refused too, the rule may cost more than any command may, and
// the next command passes over it: the rule waits for its time.
func (s *settler) lookAt(keys [][]byte, w *sweep, turn int) (looked int, err error) {
	share := s.left / sweepShare
	rest := s.left - share
	s.left = share
	for _, key := range keys {
		if looked > 0 && (turn > 0 || s.left <= looked/sweepCost) {
			break
		}
		looked++
		w.After = key
		if turn > 1 {
			continue
		}
		number, err := wakingRule(key)
		if err != nil {
			return 0, err
		}
		retried, err := s.retryEarly(number, w)
		if err != nil {
			return 0, err
		}
		if retried {
			w.Next = s.at.Time + stepPause
		}
	}
	s.left = max(s.left-looked/sweepCost+rest, 1)
	return looked, nil
}

// waitingAfter returns the next keys in kv.TableRuleWake behind one.
func (s *settler) waitingAfter(after []byte) (keys [][]byte, err error) {
	low := []byte{kv.TableRuleWake}
	end := kv.PrefixEnd(low)
	if len(after) > 0 {
		low = append(after, 0)
	}
	err = s.tx.Scan(low, end, func(key, _ []byte) (bool, error) {
		keys = append(keys, bytes.Clone(key))
		return len(keys) < sweptAtOnce, nil
	})
	return keys, err
}

// retryEarly retries a stuck rule before its time if it may get further now, and reports whether it does.
func (s *settler) retryEarly(number uint64, w *sweep) (bool, error) {
	r, err := MustLoad(s.tx, number)
	if err != nil || r.State != command.RuleStuck || r.Ending || w.Running == newCapacity && !r.Unmet {
		return false, err
	}
	pause := r.repairPause()
	failed, least := r.Wake-pause, pause/earlyShare
	if failed >= w.Began || r.Wake <= s.at.Time+least { // it has been retried since, or soon will be
		return false, nil
	}
	if r.Unmet {
		if may, err := s.mayLock(r); err != nil || !may {
			return false, err
		}
	}
	if r, err = s.rule(number); err != nil {
		return false, err
	}
	if r.Wake = failed + least; r.Wake > s.at.Time {
		return true, nil
	}
	return true, s.retry(r)
}

// mayLock reports whether a rule can choose among enough RSEs, with room for the least that it has found none for.
func (s *settler) mayLock(r *Rule) (bool, error) {
	c, err := s.chooserOf(r)
	if err == nil {
		_, err = c.withRoom(c.candidates, r.Lacks)
	}
	return err == nil, unlessRefused(err)
}
