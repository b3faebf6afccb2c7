package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// noteChange emits an event if the command has created a rule, or changed its state or options. Changes to
// locks alone emit no event.
func (b *ruleBook) noteChange(r *Rule) {
	switch was := b.oldStates[r.Number]; {
	case b.isNew(r):
		c := r.newEvent(changes.RuleAdded)
		c.New, c.OwnerID, c.Value = stateText(r.State), r.Account, kv.JSONText(r.Expression)
		b.tx.Note(b.at, c)
	case was != r.State || b.edited[r.Number]:
		c := r.newEvent(changes.RuleChanged)
		c.Old, c.New = stateText(was), stateText(r.State)
		b.tx.Note(b.at, c)
	}
}

// noteDeleted emits the event for a removed rule, unless the same command created the rule.
func (b *ruleBook) noteDeleted(r *Rule) {
	if !b.isNew(r) {
		c := r.newEvent(changes.RuleDeleted)
		c.Old = stateText(r.State)
		b.tx.Note(b.at, c)
	}
}

func (r *Rule) newEvent(kind changes.Kind) changes.Change {
	return changes.Change{Kind: kind, Ref: r.DID, DID: r.Type, Key: r.IDString()}
}

func stateText(state command.RuleState) string { return changes.StateText(byte(state)) }
