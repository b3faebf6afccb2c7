package rule

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Past is a snapshot of a rule at the time that it was applied or ended.
type Past struct {
	*Rule
	// At is the log time in microseconds.
	At int64
}

const historyFormat = 1

func historyPrefix(ref kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableRuleHistory}, ref) }

// keepHistory stores what a rule is now. It outlives the rule, and a second entry of the same command
// takes the place of the first.
func (b *ruleBook) keepHistory(r *Rule) {
	key := kv.AppendNumber(kv.AppendNumber(historyPrefix(r.DID), uint64(b.at.Time)), r.Number)
	b.tx.Put(key, AppendPast(nil, r))
	b.past = append(b.past, r.DID)
}

const (
	// maxPast is the maximum number of entries in the history of a DID. Each rule has about two.
	maxPast = 100
	// forgottenAtOnce is the maximum number of entries removed per new entry. It shrinks longer histories
	// from before kv.Level9.
	forgottenAtOnce = 2
)

// forgetHistory keeps the history in bounds after the command has added to it: the oldest entries of a DID with
// many go, and those of any DID that are too old.
func (b *ruleBook) forgetHistory() error {
	for _, ref := range b.past {
		if err := forgetMost(b.tx, historyPrefix(ref)); err != nil {
			return err
		}
	}
	return catalogue.ForgetOld(b.tx, b.at, kv.TableRuleHistory, len(b.past), func(key, _ []byte, before int64) error {
		at, err := pastTime(key)
		if err == nil && at < before {
			b.tx.Delete(key)
		}
		return err
	})
}

// forgetMost deletes the oldest entries of a DID beyond maxPast.
func forgetMost(tx changes.Tx, prefix []byte) error {
	var oldest [][]byte
	n := 0
	err := tx.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		if n++; n <= forgottenAtOnce {
			oldest = append(oldest, bytes.Clone(key))
		}
		return n < maxPast+forgottenAtOnce, nil
	})
	if err != nil || n <= maxPast {
		return err
	}
	for _, key := range oldest[:n-maxPast] {
		tx.Delete(key)
	}
	return nil
}

// pastTime returns the log time in the key of an entry.
func pastTime(key []byte) (int64, error) {
	_, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return 0, err
	}
	at, _, err := kv.ParseNumber(rest)
	return int64(at), err
}

// AppendPast appends what a rule is now to b, as ParsePast reads it.
func AppendPast(b []byte, r *Rule) []byte {
	return AppendRecord(binary.AppendUvarint(append(b, historyFormat), r.Number), r)
}

// ParsePast decodes an entry of the history from its key and its value.
func ParsePast(key, value []byte) (Past, error) {
	at, err := pastTime(key)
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

// History returns what the rules of a DID have been, the oldest first.
func History(v kv.View, ref kv.Ref) iter.Seq2[Past, error] {
	low := historyPrefix(ref)
	return kv.Records(v, low, kv.PrefixEnd(low), ParsePast)
}
