package rule

import (
	"encoding/hex"
	"fmt"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

func numberKey(table byte, number uint64) []byte { return kv.AppendNumber([]byte{table}, number) }

func idKey(id [16]byte) []byte { return append([]byte{kv.TableRuleID}, id[:]...) }

func didRulePrefix(ref kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableDIDRule}, ref) }

// Load returns the rule with a number, or false if there is none.
func Load(v kv.View, number uint64) (*Rule, bool, error) {
	b, found, err := v.Get(numberKey(kv.TableRule, number))
	if err != nil || !found {
		return nil, false, err
	}
	r, err := ParseRecord(number, b)
	return r, err == nil, err
}

// MustLoad returns a rule that another record names. A missing one means that the store is damaged.
func MustLoad(v kv.View, number uint64) (*Rule, error) {
	r, found, err := Load(v, number)
	if err == nil && !found {
		err = fmt.Errorf("%w: a record names rule %d, which does not exist", kv.ErrRecord, number)
	}
	return r, err
}

// ParseID parses a rule id in hexadecimal, with or without hyphens. It returns false for any other text.
func ParseID(text string) (id [16]byte, ok bool) { return rse.ParseUUID(text) }

// Get returns the rule with an id in hexadecimal. It returns CodeRuleNotFound if the rule does not exist or is
// being removed.
func Get(v kv.View, id string) (*Rule, error) {
	if parsed, ok := ParseID(id); ok {
		r, found, err := FindID(v, parsed)
		if err != nil || found && !r.Ending {
			return r, err
		}
	}
	return nil, notFound(id)
}

func notFound(id string) error {
	return command.Errorf(command.CodeRuleNotFound, "No rule with the id %.64s found", id)
}

// rulesWithIDPrefix returns the rules whose ids begin with some hexadecimal digits. An odd last digit is
// ignored. It returns nil if the digits are invalid.
func rulesWithIDPrefix(v kv.View, digits string) iter.Seq2[*Rule, error] {
	begin, err := hex.DecodeString(digits[:len(digits)&^1])
	if err != nil {
		return nil
	}
	low := append([]byte{kv.TableRuleID}, begin...)
	return kv.Records(v, low, kv.PrefixEnd(low), func(_, value []byte) (*Rule, error) {
		number, _, err := kv.ParseNumber(value)
		if err != nil {
			return nil, err
		}
		return MustLoad(v, number)
	})
}

// FindID returns the rule with an id, or false if there is none.
func FindID(v kv.View, id [16]byte) (*Rule, bool, error) {
	b, found, err := v.Get(idKey(id))
	if err != nil || !found {
		return nil, false, err
	}
	number, _, err := kv.ParseNumber(b)
	if err != nil {
		return nil, false, err
	}
	r, err := MustLoad(v, number)
	return r, err == nil, err
}

// All returns every rule, the oldest first.
func All(v kv.View) iter.Seq2[*Rule, error] {
	low := []byte{kv.TableRule}
	return kv.Records(v, low, kv.PrefixEnd(low), parseStored)
}

// parseStored decodes a rule from its key and its value.
func parseStored(key, value []byte) (*Rule, error) {
	number, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return nil, err
	}
	return ParseRecord(number, value)
}

// OfDID returns the rules of a DID itself, not those of collections above it, the oldest first.
func OfDID(v kv.View, ref kv.Ref) iter.Seq2[*Rule, error] {
	low := didRulePrefix(ref)
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, _ []byte) (*Rule, error) {
		number, _, err := kv.ParseNumber(key[len(low):])
		if err != nil {
			return nil, err
		}
		return MustLoad(v, number)
	})
}

// deleteTimeKeys deletes a stored rule's keys in the time indexes. Call it before changing the rule, and putRule afterwards.
func deleteTimeKeys(tx changes.Tx, r *Rule) {
	for _, key := range r.timeKeys() {
		tx.Delete(key)
	}
}

func putRule(tx changes.Tx, r *Rule) {
	tx.Put(numberKey(kv.TableRule, r.Number), AppendRecord(nil, r))
	for _, key := range r.timeKeys() {
		tx.Put(key, nil)
	}
}

// timeKeys returns a rule's keys in the two indexes by time: that of expiry times, and that of the times at which
// rules are due to start or be retried. A rule without such a time has no key in that index.
func (r *Rule) timeKeys() (keys [][]byte) {
	if r.canExpire() {
		keys = append(keys, kv.AppendNumber(kv.TimeKey(kv.TableRuleEnd, r.Expires), r.Number))
	}
	if r.Wake != 0 {
		keys = append(keys, kv.AppendNumber(kv.TimeKey(kv.TableRuleWake, r.Wake), r.Number))
	}
	return keys
}
