package rule

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/idset"
)

// The next four functions return key prefixes in the index that finds rules by account, RSE, state or subscription.
// The second byte of each prefix ('a', 'r', 's' or 'u') is stored on disk, so it must not change.

func accountPrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableRuleIndex, 'a'}, id) }

func rsePrefix(id uint32) []byte { return kv.AppendID([]byte{kv.TableRuleIndex, 'r'}, id) }

func statePrefix(state command.RuleState) []byte { return []byte{kv.TableRuleIndex, 's', byte(state)} }

func subscriptionPrefix(id string) []byte { return kv.AppendString([]byte{kv.TableRuleIndex, 'u'}, id) }

// IndexKeys returns the keys in kv.TableRuleIndex that let a search find this rule by account, state, subscription
// or RSE. They are in ascending order, and a nil rule has none. The RSEs of the rule's dataset locks have their own
// index.
func (r *Rule) IndexKeys() [][]byte {
	if r == nil {
		return nil
	}
	keys := [][]byte{accountPrefix(r.Account), statePrefix(r.State)}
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
// element is the number of the RSE that w names, or 0. The result is nil while the index is still being built.
func (w Where) indexedSets(v kv.View, element uint32) (sets []idset.Set, err error) {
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
	if element != 0 {
		sets = append(sets, idset.Union(idset.Ordered(rsePrefix(element)), idset.Unordered(kv.IDKey(kv.TableRSELock, element))))
	}
	return sets, nil
}
