package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// ruleBook caches the rules that a command has read or created, with the command's changes. writeRules stores
// them all at the end, so a command must change rules only through its ruleBook.
type ruleBook struct {
	tx changes.Tx
	at kv.Stamp
	// Each of these is set if the cluster has reached that feature level.
	level10, level11, level13, level14, level16 bool

	rules          map[uint64]*Rule             // by number; nil for a removed rule
	order          []*Rule                      // the cached rules, in the order of first access
	oldStates      map[uint64]command.RuleState // by rule number, the rule's state before the command; a new rule has none
	edited         map[uint64]bool              // rules with changed options
	oldWaitingKeys map[uint64][]byte            // by rule, its key in the index of rules that wait for approval, before the command
	oldIndexKeys   map[uint64][][]byte          // by rule, its keys in the search index of rules, before the command

	above    did.Ancestors
	onDIDs   map[kv.Ref][]*Rule // cached rules on each collection itself
	applying map[kv.Ref][]*Rule // cached rules on each collection and on its ancestors
	// reached caches, for each collection, the set of containers that contain it at any depth. It is used since
	// feature level 10.
	reached map[kv.Ref]map[kv.Ref]bool
	// withNewHistory lists the DIDs whose rule history (the stored past states of their rules) this command has
	// extended.
	withNewHistory []kv.Ref

	// usage and counters collect the changes to account usage and RSE counters that the locks cause.
	usage    limit.UsageChanges
	counters rse.CounterChanges
}

func newRuleBook(tx changes.Tx, at kv.Stamp) *ruleBook {
	return &ruleBook{
		tx: tx, at: at, rules: map[uint64]*Rule{}, oldStates: map[uint64]command.RuleState{}, edited: map[uint64]bool{},
		above: did.Ancestors{View: tx}, onDIDs: map[kv.Ref][]*Rule{}, applying: map[kv.Ref][]*Rule{},
	}
}

// loadRule returns the rule with a number, including this command's changes, or nil if the rule no longer exists.
func (b *ruleBook) loadRule(number uint64) (*Rule, error) {
	if r, known := b.rules[number]; known {
		return r, nil
	}
	kv.CountObjects(b.tx, 1)
	r, found, err := Load(b.tx, number)
	if err != nil {
		return nil, err
	}
	if !found {
		b.rules[number] = nil
		return nil, nil
	}
	b.oldStates[number] = r.State
	if b.level10 && r.State == command.RuleWaitingApproval {
		if b.oldWaitingKeys == nil {
			b.oldWaitingKeys = map[uint64][]byte{}
		}
		b.oldWaitingKeys[number] = waitingKey(r)
	}
	if b.level11 {
		if b.oldIndexKeys == nil {
			b.oldIndexKeys = map[uint64][][]byte{}
		}
		b.oldIndexKeys[number] = r.IndexKeys()
	}
	b.trackRule(r)
	return r, nil
}

// isNew reports whether the running command has made the rule.
func (b *ruleBook) isNew(r *Rule) bool {
	_, known := b.oldStates[r.Number]
	return !known
}

// markEdited records that the command changes a rule's options.
func (b *ruleBook) markEdited(r *Rule) {
	r.Updated = b.at.Time
	b.edited[r.Number] = true
}

// trackRule adds a rule to the command's cache of rules. It deletes the rule's entries in the indexes of expiry and
// retry times, because the command may change those times. writeRules adds the entries again when it stores the
// rule.
func (b *ruleBook) trackRule(r *Rule) {
	deleteTimeKeys(b.tx, r)
	b.rules[r.Number] = r
	b.order = append(b.order, r)
}

// rulesOn returns the rules on a DID itself. It caches the result for collections, which many files share.
func (b *ruleBook) rulesOn(ref kv.Ref, t command.DIDType) ([]*Rule, error) {
	if rules, known := b.onDIDs[ref]; known {
		return rules, nil
	}
	var rules []*Rule
	low := didRulePrefix(ref)
	err := b.tx.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
		number, _, err := kv.ParseNumber(key[len(low):])
		if err != nil {
			return false, err
		}
		r, err := b.loadRule(number)
		if r != nil {
			rules = append(rules, r)
		}
		return true, err
	})
	if err == nil && t != command.TypeFile {
		b.onDIDs[ref] = rules
	}
	return rules, err
}

// rulesFor returns the rules on a DID and on all collections above it, the nearest first, and the number of these collections.
// It returns did.ErrCrowded as soon as the number of collections or rules exceeds the parameter most. 0 means no limit.
func (b *ruleBook) rulesFor(ref kv.Ref, d *did.DID, most int) (rules []*Rule, collections int, err error) {
	if d.Ruled {
		own, err := b.rulesOn(ref, d.Type)
		if err != nil {
			return nil, 0, err
		}
		rules = append(rules, own...)
	}
	parents, err := b.above.AboveUpTo(ref, d, most)
	if err != nil {
		return nil, most, err
	}
	for _, parent := range parents {
		if parent == ref { // skip the DID itself: below feature level 8, a container could be its own ancestor
			continue
		}
		above, err := b.rulesOn(parent, 0)
		if err != nil {
			return nil, 0, err
		}
		if most > 0 && len(rules)+len(above) > most {
			return nil, len(parents), did.ErrCrowded
		}
		rules = append(rules, above...) // a rule has one DID, so none comes twice
	}
	return rules, len(parents), nil
}

// collectionRules returns the rules on a collection and above it. It caches them, because each file of a dataset needs them.
func (b *ruleBook) collectionRules(ref kv.Ref, d *did.DID) ([]*Rule, error) {
	if rules, known := b.applying[ref]; known {
		return rules, nil
	}
	rules, collections, err := b.rulesFor(ref, d, 0)
	if err == nil && b.level10 {
		err = kv.Spend(b.tx, (len(rules)+collections)/rulesPerFile)
		// Rules that wait for approval lock nothing.
		rules = slices.DeleteFunc(rules, func(r *Rule) bool { return r.State == command.RuleWaitingApproval })
	}
	if err == nil {
		b.applying[ref] = rules
	}
	return rules, err
}

// insertRule adds a new rule to the cache, and indexes it by id and DID.
func (b *ruleBook) insertRule(r *Rule) error {
	b.trackRule(r)
	number := kv.AppendNumber(nil, r.Number)
	b.tx.Put(idKey(r.ID), number)
	b.tx.Put(append(didRulePrefix(r.DID), number...), nil)
	clear(b.applying)

	if r.Type == command.TypeFile {
		if err := trash.UnmarkNamed(b.tx, r.DID); err != nil {
			return err
		}
	}
	return b.updateDIDFlags(r.DID)
}

// writeRules stores all cached rules, and the changes to account usage and RSE counters.
func (b *ruleBook) writeRules() error {
	if err := b.usage.Write(b.tx, b.at); err != nil {
		return err
	}
	if err := rse.AdjustCounters(b.tx, b.at, &b.counters); err != nil {
		return err
	}
	for _, r := range b.order {
		b.indexWaiting(r.Number, b.rules[r.Number])
		if b.level11 {
			replaceIndexKeys(b.tx, b.oldIndexKeys[r.Number], b.rules[r.Number].IndexKeys())
		}
		if b.rules[r.Number] != nil {
			b.noteChange(r)
			putRule(b.tx, r)
		}
	}
	return nil
}
