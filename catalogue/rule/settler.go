package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

// settler makes locks agree with rules within one command. settle starts with one DID, and finish
// stores what has changed about rules, counters and usage. In between, only the settler writes.
type settler struct {
	*ruleBook
	placement
	// level9 is set if the cluster has reached kv.Level9.
	level9 bool
	// mostRules is the value of share.RulesAbove.
	mostRules int
	// waiting counts the rules of accounts that wait for approval, nil until the command adds one.
	waiting map[uint32]int
	// left is the number of files that the command may still examine. The remaining work stays in kv.TableUnsettled.
	left int
	// strict makes a new rule that cannot be satisfied a refusal instead of a stuck rule.
	strict bool
	// sums limits the collections that the command may still read to compute the size of new rules.
	sums *did.WorkLimit
	// chance records the change made by this command that may let stuck rules succeed.
	chance retryCause
	// fresh are the entries that the command itself has put into kv.TableUnsettled.
	fresh []kv.Ref
	// pending is the result of the last scan by anyPending, if askedPending is set.
	pending, askedPending bool
	// doubted are the files of which a stranger has called a replica available that rules wait for.
	doubted []kv.Ref
	file    did.DID // memory for records of files
	// through caches the result of did.Ancestors.Through for the file that is being settled. It is nil until needed.
	through map[kv.Ref]kv.Ref
}

func newSettler(tx changes.Tx, at kv.Stamp, files int) (*settler, error) {
	level, err := kv.FeatureLevel(tx)
	s := &settler{ruleBook: newRuleBook(tx, at), placement: newPlacement(), level9: level >= kv.Level9, left: files, sums: newSums()}
	if s.level10 = level >= kv.Level10; s.level10 && err == nil {
		s.mostRules, err = share.RulesAbove.In(tx)
	}
	return s, err
}

// editRule begins a command that changes the options of a rule.
func editRule(tx changes.Tx, at kv.Stamp, number uint64) (*settler, *Rule, error) {
	s, err := newSettler(tx, at, filesAtOnce)
	if err != nil {
		return nil, nil, err
	}
	r, err := s.rule(number)
	if err != nil {
		return nil, nil, err
	}
	s.edit(r)
	return s, r, nil
}

// keeps reports whether the rule keeps the locks that it has, and follows whether it also locks what
// comes to its DID.
func (r *Rule) keeps() bool {
	return !r.Ending && r.State != command.RuleWaitingApproval && r.State != command.RuleInject
}

func (r *Rule) follows() bool { return r.keeps() && r.State != command.RuleSuspended }

// finish stores the rules that the command has read, and ends those that have nothing left to
// release.
func (s *settler) finish() error {
	for more := true; more; {
		for i := 0; i < len(s.order); i++ { // the end of a rule may bring in others
			if err := s.finishRule(s.order[i]); err != nil {
				return err
			}
		}
		var err error
		if more, err = s.endOver(); err != nil {
			return err
		}
	}
	if s.usage.Frees() {
		s.chance = max(s.chance, newCapacity)
	}
	if err := s.write(); err != nil || !s.level9 {
		return err
	}
	if err := s.forgetHistory(); err != nil {
		return err
	}
	return askForSweep(s.tx, s.chance)
}

// endOver ends the rules whose time is over already, and reports whether there were any. Their time
// was set by this command, or they were waiting for a rule that it has satisfied.
func (s *settler) endOver() (found bool, err error) {
	for _, r := range s.order {
		if s.rules[r.Number] == nil || !r.ends() || r.Expires > s.at.Time {
			continue
		}
		if err := s.end(r); err != nil {
			return false, err
		}
		found = true
	}
	return found, s.workFresh()
}

// finishRule works out the state of a rule from its locks.
func (s *settler) finishRule(r *Rule) error {
	if r.Unsettled == 0 {
		r.Ending = r.Ending || r.Tasks&taskSplit != 0 && r.Wake == 0 // its datasets have rules of their own now
		r.Tasks = 0
	}
	if r.Ending {
		if r.Locks() == 0 && r.DatasetLocks == 0 && r.Unsettled == 0 {
			return s.remove(r)
		}
		return nil
	}
	if !r.follows() {
		return nil
	}
	if err := s.setState(r, r.stateOfLocks()); err != nil {
		return err
	}
	if r.Unsettled == 0 && !r.Applied {
		r.Applied = true
		s.keepHistory(r)
	}
	return nil
}

// stateOfLocks returns the state that a rule has because of its locks.
func (r *Rule) stateOfLocks() command.RuleState {
	switch {
	case r.Stuck > 0 || r.Unmet:
		return command.RuleStuck
	case r.Replicating > 0 || r.Unsettled > 0:
		return command.RuleReplicating
	default:
		return command.RuleOK
	}
}
