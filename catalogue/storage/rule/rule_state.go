package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// setState changes the state of a rule, and schedules a retry if the rule is stuck.
func (b *ruleBook) setState(r *Rule, state command.RuleState) error {
	if state == command.RuleStuck {
		if r.Wake == 0 && r.Unsettled == 0 {
			r.Wake = b.at.Time + r.repairPause()
		}
	} else {
		r.Error, r.Wake = "", 0
	}
	if r.State == state {
		return nil
	}
	r.State, r.Updated = state, b.at.Time
	switch state {
	case command.RuleStuck:
		r.StuckAt = b.at.Time
	case command.RuleOK:
		r.StuckAt, r.Retries = 0, 0
		return b.releaseParents(r)
	}
	return nil
}

// releaseParents allows r's parent rules to expire, now that r is satisfied. A parent rule, such as the one that r
// replaces, must not expire before its child r has all its replicas.
func (b *ruleBook) releaseParents(r *Rule) error {
	parents := r.Parents
	r.Parents = nil
	for _, number := range parents {
		parent, err := b.loadRule(number)
		if err != nil {
			return err
		}
		if parent != nil && parent.Child == r.Number {
			parent.Child, parent.Updated = 0, b.at.Time
			b.noteSucceeded(parent)
		}
	}
	return nil
}

// deleteRule deletes a rule that has no locks left. A parent rule that was to expire once r is satisfied, such as
// the rule that r replaces, loses its expiry time and stays.
func (b *ruleBook) deleteRule(r *Rule) error {
	for _, number := range r.Parents {
		parent, err := b.loadRule(number)
		if err != nil {
			return err
		}
		if parent != nil && parent.Child == r.Number {
			parent.Child, parent.Expires = 0, 0
			// Since feature level 11, a parent rule that is being removed keeps Updated as the time at which it
			// ended. That time identifies the rules that ended together with a deleted collection.
			if !parent.Ending || !b.level11 {
				parent.Updated = b.at.Time
			}
		}
	}
	if r.Child != 0 {
		child, err := b.loadRule(r.Child)
		if err != nil {
			return err
		}
		if child != nil {
			child.dropParent(r.Number)
		}
	}
	b.addHistory(r)
	b.noteDeleted(r)
	b.tx.Delete(numberKey(kv.TableRule, r.Number))
	b.tx.Delete(idKey(r.ID))
	b.tx.Delete(kv.AppendNumber(didRulePrefix(r.DID), r.Number))
	b.rules[r.Number] = nil
	return b.updateDIDFlags(r.DID)
}

func (r *Rule) dropParent(number uint64) {
	kept := r.Parents[:0]
	for _, parent := range r.Parents {
		if parent != number {
			kept = append(kept, parent)
		}
	}
	r.Parents = kept
}

// updateDIDFlags updates the flags Ruled (the DID has rules) and Kept (a locked rule keeps the DID beyond its lifetime).
func (b *ruleBook) updateDIDFlags(ref kv.Ref) error {
	d, found, err := did.Load(b.tx, ref)
	if err != nil || !found {
		return err
	}
	delete(b.onDIDs, ref)
	rules, err := b.rulesOn(ref, d.Type)
	if err != nil {
		return err
	}
	ruled := len(rules) > 0
	kept := slices.ContainsFunc(rules, func(r *Rule) bool { return r.Locked && !r.Ending })
	if ruled == d.Ruled && kept == d.Kept {
		return nil
	}
	d.Ruled = ruled
	if err := did.SetKept(b.tx, ref, d, kept); err != nil {
		return err
	}
	did.Put(b.tx, ref, d)
	return nil
}
