package transfer

import (
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Try is a finished attempt to make a copy, successful or not.
type Try struct {
	// Request is the copy request that this attempt served. Only its fields File, RSE, Activity, Created, Attempts
	// and Error are stored. For the source and the size, use Try.Source and Try.Bytes.
	Request
	Done bool
	// Cause is the cause of a failure.
	Cause command.FailureCause
	// Source is the number of the nearest RSE that the copy could come from, or 0.
	Source uint32
	// RuleID and Account identify the rule that wanted the copy. Account is 0 if the rule had already ended.
	RuleID  [16]byte
	Account uint32
	Bytes   uint64
	// Ended is the log time at which the attempt finished, in microseconds.
	Ended int64
}

// keptTries is the number of successful attempts, and also of failed ones, that are kept per RSE. They form a
// ring buffer, so that no attempt has to be searched for or deleted.
const keptTries = 5000

const tryFormat = 1

// triesKey returns the store key of the running totals of an RSE's successful (done) or failed copy attempts. It is
// also the prefix of these attempts' keys.
func triesKey(rse uint32, done bool) []byte { return kv.AppendBool(kv.IDKey(kv.TableTry, rse), done) }

// tryKey returns the key of the slot for an attempt's number, in an RSE's ring buffer of successful (done) or failed attempts.
func tryKey(rse uint32, done bool, number uint64) []byte {
	return kv.AppendID(triesKey(rse, done), uint32(number%keptTries))
}

// KeepTry stores a finished copy attempt, and adds it to the statistics of its source and destination.
func KeepTry(tx changes.Tx, t *Try) error {
	totals, err := totalsOf(tx, t.RSE, t.Done)
	if err != nil {
		return err
	}
	tx.Put(tryKey(t.RSE, t.Done, totals.Tries), AppendTry(nil, t))
	totals.add(t)
	tx.Put(triesKey(t.RSE, t.Done), AppendTotals(nil, &totals))
	return countOnLink(tx, t)
}

// Totals sums all successful, or all failed, attempts that were ever made at an RSE.
type Totals struct {
	Tries, Bytes uint64
	Failed       Failures
}

func (t *Totals) add(one *Try) {
	t.Tries++
	if one.Done {
		t.Bytes += one.Bytes
	} else {
		t.Failed[one.Cause.Known()]++
	}
}

// AppendTotals appends the encoded totals of an RSE's copy attempts to b. ParseTotals decodes them.
func AppendTotals(b []byte, t *Totals) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(append(b, tryFormat), t.Tries), t.Bytes)
	return t.Failed.appendTo(b)
}

// ParseTotals decodes the stored totals of an RSE's copy attempts.
func ParseTotals(b []byte) (Totals, error) {
	r := kv.NewRecordReader(b, tryFormat)
	t := Totals{Tries: r.Uvarint(), Bytes: r.Uvarint()}
	t.Failed.read(r)
	return t, r.Done()
}

func totalsOf(v kv.View, rse uint32, done bool) (t Totals, err error) {
	b, found, err := v.Get(triesKey(rse, done))
	if err != nil || !found {
		return t, err
	}
	return ParseTotals(b)
}

// Tries returns the stored successful (done) or failed attempts at an RSE, the latest first.
func Tries(v kv.View, rse uint32, done bool) iter.Seq2[*Try, error] {
	return kv.Rows(func(yield func(*Try) bool) error {
		totals, err := totalsOf(v, rse, done)
		if err != nil {
			return err
		}
		for number := totals.Tries; number > 0 && totals.Tries-number < keptTries; number-- {
			key := tryKey(rse, done, number-1)
			b, found, err := v.Get(key)
			if err != nil {
				return err
			}
			if !found {
				return kv.ErrRecord
			}
			t, err := ParseTry(key, b)
			if err != nil || !yield(t) {
				return err
			}
		}
		return nil
	})
}

// LastTry returns the last attempt to copy a file to an RSE, or nil if none is stored.
func LastTry(v kv.View, file kv.Ref, rse uint32) (last *Try, err error) {
	for _, done := range [...]bool{false, true} {
		for t, err := range Tries(v, rse, done) {
			if err != nil {
				return nil, err
			}
			if t.File == file {
				if last == nil || t.Ended > last.Ended {
					last = t
				}
				break
			}
		}
	}
	return last, nil
}

// AppendTry appends the record of a copy attempt, which ParseTry reads.
func AppendTry(b []byte, t *Try) []byte {
	b = binary.AppendUvarint(append(b, tryFormat), uint64(t.File.Scope))
	b = kv.AppendString(kv.AppendString(b, t.File.Name), t.Activity)
	b = binary.AppendUvarint(append(b, t.RuleID[:]...), uint64(t.Account))
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(t.Source)), t.Bytes)
	b = binary.AppendVarint(binary.AppendVarint(b, t.Created), t.Ended-t.Created)
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(t.Attempts)), uint64(t.Cause))
	return kv.AppendString(b, t.Error)
}

// ParseTry decodes a copy attempt from its key and its value.
func ParseTry(key, value []byte) (*Try, error) {
	rse, rest, err := kv.ParseID(key[1:])
	if err != nil || len(rest) != 5 {
		return nil, kv.ErrKey
	}
	d := kv.NewRecordReader(value, tryFormat)
	t := &Try{Done: rest[0] == 1}
	t.RSE, t.File, t.Activity = rse, kv.Ref{Scope: d.Uint32(), Name: d.Text()}, d.Text()
	copy(t.RuleID[:], d.Take(uint64(len(t.RuleID))))
	t.Account, t.Source, t.Bytes = d.Uint32(), d.Uint32(), d.Uvarint()
	t.Created, t.Ended = d.Varint(), d.Varint()
	t.Attempts, t.Cause, t.Error = d.Uint32(), command.FailureCause(d.Uint32()), d.Text()
	t.Ended += t.Created
	return t, d.Done()
}
