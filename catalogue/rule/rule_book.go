package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// ruleBook has the rules that a command has read or made, with its changes. Every rule in it is stored by
// write, so commands change rules only through the book.
type ruleBook struct {
	tx changes.Tx
	at kv.Stamp
	// level10 is set if the cluster has reached kv.Level10.
	level10 bool

	rules  map[uint64]*Rule             // by number, nil for one that is gone
	order  []*Rule                      // as they were first read
	was    map[uint64]command.RuleState // before the command; a new rule has none
	edited map[uint64]bool              // rules with changed options
	waited map[uint64][]byte            // keys in kv.TableWaitingRule before the command

	above    did.Ancestors
	onDIDs   map[kv.Ref][]*Rule         // rules of collections themselves
	applying map[kv.Ref][]*Rule         // rules of collections and of those above them
	reached  map[kv.Ref]map[kv.Ref]bool // the collections above collections, since kv.Level10
	past     []kv.Ref                   // DIDs whose history has a new entry

	// usage and counters are what the locks of the rules change.
	usage    limit.UsageChanges
	counters rse.CounterChanges
}

func newRuleBook(tx changes.Tx, at kv.Stamp) *ruleBook {
	return &ruleBook{
		tx: tx, at: at, rules: map[uint64]*Rule{}, was: map[uint64]command.RuleState{}, edited: map[uint64]bool{},
		above: did.Ancestors{View: tx}, onDIDs: map[kv.Ref][]*Rule{}, applying: map[kv.Ref][]*Rule{},
	}
}

// rule returns the rule with a number, with the changes of this command. nil means that there is
// none any more.
func (b *ruleBook) rule(number uint64) (*Rule, error) {
	if r, known := b.rules[number]; known {
		return r, nil
	}
	r, found, err := Load(b.tx, number)
	if err != nil {
		return nil, err
	}
	if !found {
		b.rules[number] = nil
		return nil, nil
	}
	b.was[number] = r.State
	if b.level10 && r.State == command.RuleWaitingApproval {
		if b.waited == nil {
			b.waited = map[uint64][]byte{}
		}
		b.waited[number] = waitingKey(r)
	}
	b.adopt(r)
	return r, nil
}

// isNew reports whether the running command has made the rule.
func (b *ruleBook) isNew(r *Rule) bool {
	_, known := b.was[r.Number]
	return !known
}

// edit marks a rule whose options the command changes.
func (b *ruleBook) edit(r *Rule) {
	r.Updated = b.at.Time
	b.edited[r.Number] = true
}

// adopt puts a rule into the book.
func (b *ruleBook) adopt(r *Rule) {
	unindex(b.tx, r)
	b.rules[r.Number] = r
	b.order = append(b.order, r)
}

// rulesOn returns the rules of a DID itself. Those of collections are kept, since many files share
// them.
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
		r, err := b.rule(number)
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

// rulesFor returns the rules that apply to a DID: its own and those of all collections above it,
// each once, the nearest first. It also returns how many collections there are above. Unless most is 0,
// it returns did.ErrCrowded as soon as it finds more than most collections, or rules.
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
		if parent == ref { // a cycle from before kv.Level8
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

// collectionRules returns the rules that apply to a collection, and remembers them: the files of a dataset
// come one after the other.
func (b *ruleBook) collectionRules(ref kv.Ref, d *did.DID) ([]*Rule, error) {
	if rules, known := b.applying[ref]; known {
		return rules, nil
	}
	rules, collections, err := b.rulesFor(ref, d, 0)
	if err == nil && b.level10 {
		err = kv.Spend(b.tx, (len(rules)+collections)/freeRules)
		rules = slices.DeleteFunc(rules, func(r *Rule) bool { return r.State == command.RuleWaitingApproval }) // they lock nothing
	}
	if err == nil {
		b.applying[ref] = rules
	}
	return rules, err
}

// enter puts a new rule into the book, and indexes it.
func (b *ruleBook) enter(r *Rule) error {
	b.adopt(r)
	number := kv.AppendNumber(nil, r.Number)
	b.tx.Put(idKey(r.ID), number)
	b.tx.Put(append(didRulePrefix(r.DID), number...), nil)
	clear(b.applying)
	return b.markDID(r.DID)
}

// write stores the rules with what their locks have changed.
func (b *ruleBook) write() error {
	if err := b.usage.Write(b.tx, b.at); err != nil {
		return err
	}
	if err := rse.AdjustCounters(b.tx, b.at, &b.counters); err != nil {
		return err
	}
	for _, r := range b.order {
		b.indexWaiting(r.Number, b.rules[r.Number])
		if b.rules[r.Number] != nil {
			b.note(r)
			put(b.tx, r)
		}
	}
	return nil
}
