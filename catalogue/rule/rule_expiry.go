package rule

import (
	"github.com/dapple-catalogue/dapple/command"
)

// canExpire reports whether a rule has an expiry time that takes effect: it is not locked, has no child and is not yet ending.
func (r *Rule) canExpire() bool { return r.Expires != 0 && !r.Locked && r.Child == 0 && !r.Ending }

// endExpiredRules ends the cached rules that have expired, and reports whether there were any. Either this
// command set their expiry time, or it satisfied their child rule.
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

// expireWhenSatisfied makes r expire as soon as other is satisfied.
func (s *settler) expireWhenSatisfied(r, other *Rule) error {
	s.markEdited(r)
	r.Expires = s.at.Time
	if other.addsLocks() && other.stateOfLocks() == command.RuleOK { // a rule that has not started has no locks, and only looks OK
		return nil
	}
	return s.setChild(r, other)
}
