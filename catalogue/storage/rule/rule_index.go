package rule

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/idset"
	"github.com/dapple-catalogue/dapple/command"
)

// The next five functions return key prefixes in the index of rules, one for each field that it covers.
// The second byte of each prefix ('a', 'e', 'r', 's' or 'u') is stored on disk, so it must not change.

func accountPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableRuleIndex, 'a'}, id) }

func expressionPrefix(text string) []byte {
	return kv.AppendString([]byte{kv.TableRuleIndex, 'e'}, text)
}

func rsePrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableRuleIndex, 'r'}, id) }

func statePrefix(state command.RuleState) []byte { return []byte{kv.TableRuleIndex, 's', byte(state)} }

func subscriptionPrefix(id string) []byte { return kv.AppendString([]byte{kv.TableRuleIndex, 'u'}, id) }

// IndexKeys returns the keys in kv.TableRuleIndex that let a search find this rule by account, state, subscription,
// RSE or RSE expression. They are in ascending order, and a nil rule has none. The RSEs of the rule's dataset locks have
// their own index.
func (r *Rule) IndexKeys() [][]byte {
	if r == nil {
		return nil
	}
	keys := [][]byte{accountPrefix(r.Account), expressionPrefix(r.Expression), statePrefix(r.State)}
	if r.Subscription != "" {
		keys = append(keys, subscriptionPrefix(r.Subscription))
	}
	for _, h := range r.Held {
		keys = append(keys, rsePrefix(h.RSE))
	}
	for _, id := range r.Targets {
		keys = append(keys, rsePrefix(id))
	}
	for i := range keys {
		keys[i] = kv.AppendNumber(keys[i], r.Number)
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// IndexRecord adds a stored rule to kv.TableRuleIndex.
func IndexRecord(tx kv.Writer, key, value []byte) error {
	r, err := parseStored(key, value)
	if err == nil {
		replaceIndexKeys(tx, nil, r.IndexKeys())
	}
	return err
}

// replaceIndexKeys deletes the index keys that are only in old, and adds those that are only in keys. Both lists
// must be sorted.
func replaceIndexKeys(tx kv.Writer, old, keys [][]byte) {
	for _, key := range old {
		if _, stays := slices.BinarySearchFunc(keys, key, bytes.Compare); !stays {
			tx.Delete(key)
		}
	}
	for _, key := range keys {
		if _, exists := slices.BinarySearchFunc(old, key, bytes.Compare); !exists {
			tx.Put(key, nil)
		}
	}
}

// indexedSets lets a search for rules use the index instead of reading every rule. It returns one set of rule
// numbers for each indexed condition of the filter w. For example, "stuck rules of alice" gives two sets: all stuck
// rules, and all of alice's rules. A matching rule is in every set.
//
// The result is nil while the index is still being built.
func (w *selection) indexedSets(v kv.View) (sets []idset.Set, err error) {
	if complete, err := kv.Indexed(v); err != nil || !complete {
		return nil, err
	}
	if w.State != 0 {
		sets = append(sets, idset.Ordered(statePrefix(w.State)))
	}
	if w.Subscription != "" {
		sets = append(sets, idset.Ordered(subscriptionPrefix(w.Subscription)))
	}
	if w.Account != "" {
		owner, found, err := account.Find(v, w.Account)
		if err != nil || !found {
			return []idset.Set{idset.Of(nil)}, err
		}
		sets = append(sets, idset.Ordered(accountPrefix(owner.ID)))
	}
	if w.element != 0 {
		sets = append(sets, idset.Union(idset.Ordered(rsePrefix(w.element)), idset.Ordered(kv.IDKey(kv.TableRSERule, w.element))))
	}
	if w.MayUse != "" && w.Account == "" { // the expressions of other accounts need not be resolved
		overlapping, err := w.overlappingRules(v)
		return append(sets, overlapping...), err
	}
	return sets, nil
}

// maxUnitedExpressions is the number of RSE expressions above which a search reads all rules instead of the index.
// A union consults each of its sets for each rule that it finds.
const maxUnitedExpressions = 100

// overlappingRules returns one set with the numbers of the rules whose RSE expression shares an RSE with w.MayUse, or
// no set if too many expressions do. It reads one key of the index for each distinct expression.
func (w *selection) overlappingRules(v kv.View) ([]idset.Set, error) {
	var sets []idset.Set
	all := []byte{kv.TableRuleIndex, 'e'}
	for low := all; len(sets) <= maxUnitedExpressions; {
		text, found := "", false
		err := v.Scan(low, kv.PrefixEnd(all), func(key, _ []byte) (bool, error) {
			fields := kv.RecordReader{Rest: key[len(all):]}
			if text, found = fields.Text(), true; fields.Bad {
				return false, fmt.Errorf("%w: key %x of the index of rules", kv.ErrRecord, key)
			}
			return false, nil
		})
		if err != nil || !found {
			return []idset.Set{idset.Union(sets...)}, err
		}
		if overlaps, err := w.overlaps(v, text); err != nil {
			return nil, err
		} else if overlaps {
			sets = append(sets, idset.Ordered(expressionPrefix(text)))
		}
		low = kv.PrefixEnd(expressionPrefix(text))
	}
	return nil, nil
}
