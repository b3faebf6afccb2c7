package rule

import (
	"bytes"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 9, a stuck rule is retried before its pause is over if the cause may have been removed. A
// command that adds quota, space or RSEs requests a sweep. In the next commands, the leader scans the stuck
// rules, and retries those that may now make progress.

// sweep is the stored progress of a scan of the stuck rules. It also records whether another scan has been
// requested.
type sweep struct {
	// Running is the kind of change, such as more quota, that caused the current scan of the stuck rules. Asked is
	// the kind of change that has happened since that scan began, and calls for another scan.
	Asked, Running retryCause
	// Began is the time at which the scan of the stuck rules started. Next is the time at which it continues, or
	// the next scan starts. Both are log times in microseconds.
	Began, Next int64
	// After is the position of the scan: the last key that it has examined in kv.TableRuleWake, the index of rules
	// by retry time.
	After []byte
}

// retryCause is a change that may unblock stuck rules.
type retryCause byte

const (
	noRetryCause retryCause = iota
	// newCapacity means that there may be more quota or free space, or another RSE to choose. Rules that could not
	// lock all their files may now succeed.
	newCapacity
	// newAccess means that an RSE can be read or written again. That may help rules that could not lock all their
	// files, and also rules whose locks are stuck because a copy failed.
	newAccess
)

const (
	// maxSweptPerCommand is the maximum number of stuck rules that one command examines. If the command has retried a
	// rule, the scan continues after stepPause microseconds, so that the leader first works on the retried rules.
	maxSweptPerCommand       = 1000
	stepPause          int64 = 1_000_000
	// sweptPerFile is the number of stuck rules that can be examined in the time that it takes to update one file's
	// locks, excluding the cost of finding the RSEs where a rule may lock.
	sweptPerFile = 8
	// The scan of stuck rules may use 1/sweepBudgetDivisor of a command's work budget, which is counted in files.
	// The rest is for updating locks.
	sweepBudgetDivisor = 2
	// The pause between two scans of the stuck rules is sweepRest times the duration of the last scan, but at
	// least sweepPause microseconds, and at most the shortest regular retry delay of a stuck rule (repairPause).
	sweepPause, sweepRest int64 = 10 * 1_000_000, 10
	// After a failure, a stuck rule waits at least 1/earlyRetryDivisor of its retry delay, even if it could make
	// progress sooner.
	earlyRetryDivisor = 60
)

// systemSweep is the system key that stores the progress of the scan of stuck rules.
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

// isDue reports whether a scan of the stuck rules must start or continue.
func (w *sweep) isDue(now int64) bool {
	return max(w.Asked, w.Running) != noRetryCause && w.Next <= now
}

// retryCauseIn returns the kind of change, such as more quota, by which a catalogue event may unblock stuck rules.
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

// requestSweep schedules a scan of the stuck rules, unless no rule is waiting for a retry.
func requestSweep(tx changes.Tx, what retryCause) error {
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

// sweepStuck continues the scan that retries stuck rules early, or starts the next scan if it is due. turn is 0
// unless the leader's previous CarryOutRules command was refused, for example as too expensive. With turn 1 the
// scan examines only one rule, and with a higher turn it skips that rule.
func (s *settler) sweepStuck(turn int) error {
	w, err := loadSweep(s.tx)
	if err != nil || !w.isDue(s.at.Time) {
		return err
	}
	if w.Running == noRetryCause {
		w = sweep{Running: w.Asked, Began: s.at.Time}
	}
	keys, err := s.wakeKeysAfter(w.After)
	if err != nil {
		return err
	}
	w.Next = s.at.Time
	looked, err := s.sweepRules(keys, &w, turn)
	if err != nil {
		return err
	}
	if looked == len(keys) && looked < maxSweptPerCommand {
		w = sweep{Asked: w.Asked, Next: s.at.Time + min(max(sweepPause, sweepRest*(s.at.Time-w.Began)), repairPause)}
	}
	putSweep(s.tx, &w)
	return nil
}

// sweepRules retries those stuck rules in keys that may now make progress, until the scan has used its share of
// the command's work budget. It returns how many keys it examined: at least one, so that each command makes
// progress.
//
// turn is normally 0. After the previous command was refused, it is 1, and only one rule is examined. If that
// command is refused too, the rule may be too expensive for any command. So with a higher turn, the scan skips the
// rule, which waits for its regular retry.
func (s *settler) sweepRules(keys [][]byte, w *sweep, turn int) (looked int, err error) {
	share := s.budget / sweepBudgetDivisor
	rest := s.budget - share
	s.budget = share
	for _, key := range keys {
		if looked > 0 && (turn > 0 || s.budget <= looked/sweptPerFile) {
			break
		}
		looked++
		w.After = key
		if turn > 1 {
			continue
		}
		number, err := ruleInTimeKey(key)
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
	s.budget = max(s.budget-looked/sweptPerFile+rest, 1)
	return looked, nil
}

// wakeKeysAfter returns the next batch of keys after the given one from kv.TableRuleWake, the index of rules by
// the time of their start or retry.
func (s *settler) wakeKeysAfter(after []byte) (keys [][]byte, err error) {
	low := []byte{kv.TableRuleWake}
	end := kv.PrefixEnd(low)
	if len(after) > 0 {
		low = append(after, 0)
	}
	err = s.tx.Scan(low, end, func(key, _ []byte) (bool, error) {
		keys = append(keys, bytes.Clone(key))
		return len(keys) < maxSweptPerCommand, nil
	})
	return keys, err
}

// retryEarly brings forward the retry of a stuck rule that may now make progress, and reports whether it did so.
func (s *settler) retryEarly(number uint64, w *sweep) (bool, error) {
	r, err := MustLoad(s.tx, number)
	if err != nil || r.State != command.RuleStuck || r.Ending || w.Running == newCapacity && !r.Unmet {
		return false, err
	}
	pause := r.repairPause()
	failed, least := r.Wake-pause, pause/earlyRetryDivisor
	if failed >= w.Began || r.Wake <= s.at.Time+least { // the rule was retried after this scan began, or its retry is due soon
		return false, nil
	}
	if r.Unmet {
		if may, err := s.selector.canLockMore(r); err != nil || !may {
			return false, err
		}
	}
	if r, err = s.loadRule(number); err != nil {
		return false, err
	}
	if r.Wake = failed + least; r.Wake > s.at.Time {
		return true, nil
	}
	return true, s.retryRule(r)
}

// canLockMore reports whether a rule that ran out of quota could now lock another file: enough of its RSEs have
// quota for the smallest file or dataset that did not fit before (Rule.Lacks).
func (s *rseSelector) canLockMore(r *Rule) (bool, error) {
	c, err := s.chooserOf(r)
	if err == nil {
		_, err = c.withQuota(c.candidates, r.Lacks)
	}
	return err == nil, ignoreRefusal(err)
}

// repairPause is the minimum delay before a stuck rule is retried, in microseconds. It doubles with each
// attempt, up to repairPauseMax.
const (
	repairPause    int64 = 10 * 60 * 1_000_000
	repairPauseMax int64 = 24 * 60 * 60 * 1_000_000
)

// repairPause returns how long the rule waits for its next retry after it has failed.
func (r *Rule) repairPause() int64 { return min(repairPause<<min(r.Retries, 16), repairPauseMax) }

// retryRule retries a rule's stuck locks, and the files that it could not lock.
func (s *settler) retryRule(r *Rule) error {
	r.Error, r.Unmet, r.Halted, r.Lacks, r.Wake = "", false, false, 0, 0
	r.Retries++
	return s.startTask(r, taskRetry)
}
