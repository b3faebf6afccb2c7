package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// commandState is the state of the running command that is shared by the types that update locks (settler), choose
// RSEs (rseSelector) and queue DIDs for later lock updates (settleQueue).
type commandState struct {
	*ruleBook
	// level9 is set if the cluster has reached feature level 9.
	level9 bool
	// budget is the number of files whose locks the command may still examine. The remaining work stays queued for
	// later commands.
	budget int
	// strict makes the command refuse a new rule that cannot be satisfied, instead of creating a stuck rule.
	strict bool
	// sizeWork limits how many more datasets and containers the command may read to add up the sizes of the files
	// that new rules cover.
	sizeWork *did.WorkLimit
}

// settler creates and removes the locks on replicas during one command, so that they agree with the replication
// rules. It keeps the changes to rules, counters and account usage in memory until its method finish stores them.
// Until then, no other code may write to the command's transaction.
type settler struct {
	*commandState
	selector rseSelector
	queue    settleQueue
	// immobile caches, by rule number, that a rule has no alternative RSE to try when one of its copies is stuck.
	immobile    map[uint64]bool
	lastTargets datasetTargets
	rights      custody.Rights
	// rulesAboveLimit is the maximum number of rules that one account may have on a DID and on the collections that
	// contain it, directly or indirectly.
	rulesAboveLimit int
	// awaitingApproval counts each account's rules that wait for approval. It is nil until the command adds such a rule.
	awaitingApproval map[uint32]int
	// retryCause records what this command has changed that may let stuck rules succeed, so that they are retried.
	retryCause retryCause
	// unverified lists the files for which this command has marked a replica as available, where an untrusted
	// account had registered that replica and rules of other accounts lock it.
	unverified []kv.Ref
	file       did.DID // reused for each file record
	// through maps each ancestor collection of the file being processed to the dataset through which it contains
	// the file. It is nil until needed.
	through map[kv.Ref]kv.Ref
}

func newSettler(tx changes.Tx, at kv.Stamp, files int) (*settler, error) {
	level, err := kv.FeatureLevel(tx)
	c := &commandState{ruleBook: newRuleBook(tx, at), level9: level >= kv.Level9, budget: files, sizeWork: newSizeWork()}
	s := &settler{commandState: c, selector: newRSESelector(c), queue: settleQueue{commandState: c}, immobile: map[uint64]bool{}}
	s.level11, s.level13, s.level14 = level >= kv.Level11, level >= kv.Level13, level >= kv.Level14
	s.level16 = level >= kv.Level16
	if s.level10 = level >= kv.Level10; s.level10 && err == nil {
		s.rulesAboveLimit, err = share.RulesAbove.In(tx)
	}
	return s, err
}

// editRule loads the rule with the given number for a command that changes its options, and marks it as edited. It
// also returns a new settler, which updates the rule's locks and stores the changes when it finishes.
func editRule(tx changes.Tx, at kv.Stamp, number uint64) (*settler, *Rule, error) {
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return nil, nil, err
	}
	r, err := s.loadRule(number)
	if err != nil {
		return nil, nil, err
	}
	s.markEdited(r)
	return s, r, nil
}

// keepsLocks reports whether the rule keeps its existing locks: it has started, and is not ending.
func (r *Rule) keepsLocks() bool {
	return !r.Ending && r.State != command.RuleWaitingApproval && r.State != command.RuleInject
}

// addsLocks reports whether the rule also locks files that are added below its DID.
func (r *Rule) addsLocks() bool { return r.keepsLocks() && r.State != command.RuleSuspended }

// finish updates the states of the rules that the command has read, removes the ending rules that have no locks
// left, and stores all changes.
func (s *settler) finish() error {
	for more := true; more; {
		// Use an index, not range: deleting a rule may load further rules, which are appended to the list.
		for i := 0; i < len(s.order); i++ {
			if err := s.finishRule(s.order[i]); err != nil {
				return err
			}
		}
		var err error
		if more, err = s.endExpiredRules(); err != nil {
			return err
		}
	}
	if s.usage.Frees() {
		s.retryCause = max(s.retryCause, newCapacity)
	}
	if err := s.writeRules(); err != nil || !s.level9 {
		return err
	}
	if err := s.pruneHistory(); err != nil {
		return err
	}
	return requestSweep(s.tx, s.retryCause)
}

// finishRule derives the state of a rule from its locks, or deletes the rule if it is ending and has none.
func (s *settler) finishRule(r *Rule) error {
	if r.Unsettled == 0 {
		// taskSplit replaces a rule on a container with one rule on each of its datasets. When that is done, the
		// container's rule ends.
		r.Ending = r.Ending || r.Tasks&taskSplit != 0 && r.Wake == 0
		r.Tasks = 0
	}
	if r.Ending {
		if r.Locks() == 0 && r.DatasetLocks == 0 && r.Unsettled == 0 {
			return s.deleteRule(r)
		}
		return nil
	}
	if !r.addsLocks() {
		return nil
	}
	if err := s.setState(r, r.stateOfLocks()); err != nil {
		return err
	}
	if r.Unsettled == 0 && !r.Applied {
		r.Applied = true
		s.addHistory(r)
	}
	return nil
}

// stateOfLocks returns the rule state that the lock counters imply.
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
