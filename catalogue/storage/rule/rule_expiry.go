package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// canExpire reports whether a rule has an expiry time that takes effect. It does not if the rule is locked, is
// already being removed, or waits for a child rule to be satisfied.
func (r *Rule) canExpire() bool { return r.Expires != 0 && !r.Locked && r.Child == 0 && !r.Ending }

// endDueRules starts to remove the stored rules whose expiry time has come, the earliest first and at most
// maxRulesPerCommand of them.
func (s *settler) endDueRules() error {
	due, err := s.dueRules(kv.TableRuleEnd)
	if err != nil {
		return err
	}
	for _, r := range due {
		if err := s.endRule(r); err != nil {
			return err
		}
	}
	return nil
}

// endExpiredRules starts to remove the expired rules among those that this command has loaded, and reports whether
// there were any. Such a rule has just become removable: this command set its expiry time, or satisfied the child
// rule that it waited for.
func (s *settler) endExpiredRules() (found bool, err error) {
	for _, r := range s.order {
		if s.rules[r.Number] == nil || !r.canExpire() || r.Expires > s.at.Time {
			continue
		}
		if err := s.endRule(r); err != nil {
			return false, err
		}
		found = true
	}
	return found, s.settleQueued()
}

// endRule starts to remove a rule. This command or later ones release its locks.
func (s *settler) endRule(r *Rule) error {
	if r.Ending {
		return nil
	}
	r.Ending, r.Updated, r.Wake, r.Tasks = true, s.at.Time, 0, 0
	if r.Locked {
		if err := s.updateDIDFlags(r.DID); err != nil {
			return err
		}
	}
	return s.queue.enqueue(r.DID, r.Number)
}

// expireWhenSatisfied makes the rule r expire as soon as the rule other is satisfied, that is, has all its copies.
func (s *settler) expireWhenSatisfied(r, other *Rule) error {
	s.markEdited(r)
	r.Expires = s.at.Time
	// If other is already satisfied, r need not wait for it. Also check that other has started to add locks: a rule
	// without locks only looks satisfied.
	if other.addsLocks() && other.stateOfLocks() == command.RuleOK {
		s.noteSucceeded(r)
		return nil
	}
	return s.setChild(r, other)
}

// noteSucceeded marks a rule whose successor is satisfied, if the rule therefore ends in this command.
func (b *ruleBook) noteSucceeded(r *Rule) {
	if b.level13 && r.canExpire() && r.Expires <= b.at.Time {
		r.Succeeded = true
	}
}
