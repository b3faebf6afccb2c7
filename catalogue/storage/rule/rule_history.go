package rule

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Past is an entry in the rule history of a DID: a snapshot of a replication rule, taken when the rule was applied
// to its files or was removed.
type Past struct {
	*Rule
	// At is the log time at which the snapshot was taken, in microseconds.
	At int64
}

const historyFormat = 1

func historyPrefix(ref kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableRuleHistory}, ref) }

// addHistory adds a snapshot of a rule to the rule history of its DID, where it stays after the rule is deleted. A
// second snapshot in the same command replaces the first.
func (b *ruleBook) addHistory(r *Rule) {
	key := kv.AppendNumber(kv.AppendNumber(historyPrefix(r.DID), uint64(b.at.Time)), r.Number)
	b.tx.Put(key, AppendPast(nil, r))
	b.withNewHistory = append(b.withNewHistory, r.DID)
}

const (
	// maxHistoryEntries is the maximum number of snapshots of rules that are kept for one DID. Each rule leaves
	// about two: one when it is applied and one when it is removed.
	maxHistoryEntries = 100
	// maxPrunedPerEntry is the maximum number of old entries removed from a DID's rule history per new entry. It
	// exceeds 1, so that overlong histories that were written before feature level 9 shrink.
	maxPrunedPerEntry = 2
)

// pruneHistory limits the size of the rule history (the stored snapshots of rules) after a command has added to it.
// It deletes the oldest entries of DIDs that have too many, and expired entries of any DID.
func (b *ruleBook) pruneHistory() error {
	for _, ref := range b.withNewHistory {
		if err := pruneDIDHistory(b.tx, historyPrefix(ref)); err != nil {
			return err
		}
	}
	return catalogue.ForgetOld(b.tx, b.at, kv.TableRuleHistory, len(b.withNewHistory), func(key, _ []byte, before int64) error {
		at, err := historyTime(key)
		if err == nil && at < before {
			b.tx.Delete(key)
		}
		return err
	})
}

// pruneDIDHistory deletes the oldest rule snapshots of a DID if it has more than maxHistoryEntries.
func pruneDIDHistory(tx changes.Tx, prefix []byte) error {
	var oldest [][]byte
	n := 0
	err := tx.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		if n++; n <= maxPrunedPerEntry {
			oldest = append(oldest, bytes.Clone(key))
		}
		return n < maxHistoryEntries+maxPrunedPerEntry, nil
	})
	if err != nil || n <= maxHistoryEntries {
		return err
	}
	for _, key := range oldest[:n-maxHistoryEntries] {
		tx.Delete(key)
	}
	return nil
}

// historyTime returns the time at which a rule snapshot was taken, from its key in the rule history.
func historyTime(key []byte) (int64, error) {
	_, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return 0, err
	}
	at, _, err := kv.ParseNumber(rest)
	return int64(at), err
}

// AppendPast appends a history entry with the current state of a rule to b. ParsePast reads it.
func AppendPast(b []byte, r *Rule) []byte {
	return AppendRecord(binary.AppendUvarint(append(b, historyFormat), r.Number), r)
}

// ParsePast decodes a stored snapshot of a rule from its key and value in the rule history.
func ParsePast(key, value []byte) (Past, error) {
	at, err := historyTime(key)
	if err != nil {
		return Past{}, err
	}
	d := kv.NewRecordReader(value, historyFormat)
	number := d.Uvarint()
	if d.Err() != nil {
		return Past{}, d.Err()
	}
	r, err := ParseRecord(number, d.TakeRest())
	return Past{r, at}, err
}

// History returns the past snapshots of the rules on a DID, the oldest first.
func History(v kv.View, ref kv.Ref) iter.Seq2[Past, error] {
	low := historyPrefix(ref)
	return kv.Records(v, low, kv.PrefixEnd(low), ParsePast)
}
