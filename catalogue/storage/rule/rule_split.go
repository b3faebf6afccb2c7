package rule

import (
	"crypto/sha256"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// splitOntoDataset does one dataset's part of splitting container rules. A split replaces a rule on a container
// with one rule on each dataset in it. So for each rule above this dataset that is being split, it creates a rule
// on the dataset. It returns the dataset's updated record.
//
// The new rules have no locks yet. They get them when u, the dataset's entry in the queue of pending lock updates,
// is processed.
func (s *settler) splitOntoDataset(u *Unsettled, d *did.DID) (*did.DID, error) {
	rules, _, err := s.rulesToSettle(u.DID, d, u.Rules)
	if err != nil {
		return nil, err
	}
	made := false
	for _, r := range rules {
		if r.Tasks&taskSplit == 0 {
			continue
		}
		own, err := s.rulesOn(u.DID, d.Type)
		if err != nil {
			return nil, err
		}
		part := r.datasetRule(u.DID, s.at)
		if part.duplicatesAny(own) {
			continue
		}
		if refusal := s.checkRulesOnDID(part, own); refusal != nil && s.level9 {
			if err := s.postponeSplit(r, refusal); err != nil {
				return nil, err
			}
			continue
		}
		if part.Number, err = nextRuleNumber(s.tx); err != nil {
			return nil, err
		}
		if err := s.insertRule(part); err != nil {
			return nil, err
		}
		if err := s.queue.addWaitingRule(u, part.Number); err != nil {
			return nil, err
		}
		u.After, made = kv.Ref{}, true
	}
	if !made {
		return d, nil
	}
	return did.MustLoad(s.tx, u.DID)
}

// postponeSplit handles a refusal while a container rule r is being replaced with one rule per dataset. One dataset
// could not get its rule, so r must stay to protect that dataset, and is scheduled for a retry. If a client's
// command is creating r, or the error is internal, it returns the refusal instead.
func (s *settler) postponeSplit(r *Rule, refusal error) error {
	if command.CodeOf(refusal) == command.CodeInternal || s.strict && s.isNew(r) {
		return refusal
	}
	r.Error = refusal.Error()
	// Schedule the container rule's retry, unless a refusal for another of its datasets has already done so.
	if r.Wake == 0 {
		r.Wake = s.at.Time + r.repairPause()
		r.Retries++
	}
	return nil
}

// datasetRule returns the rule for one dataset when the container rule r is split into one rule per dataset. As in
// Rucio, the new rule needs no quota and may copy from any RSE.
//
// Its id is derived from r's id, the dataset and the catalogue's revision. Without the revision, it could collide
// with an earlier rule that r created on this dataset and that is still being removed.
func (r *Rule) datasetRule(dataset kv.Ref, at kv.Stamp) *Rule {
	return &Rule{
		ID: derivedID(r, kv.AppendNumber(kv.AppendRef0(nil, dataset), at.Revision)), DID: dataset, Type: command.TypeDataset, Account: r.Account, State: command.RuleReplicating,
		Grouping: command.GroupDataset, Notification: r.Notification, IgnoreAvailability: r.IgnoreAvailability, IgnoreAccountLimit: true,
		SplitContainer: true, Created: at.Time, Updated: at.Time, Expires: r.Expires, Copies: r.Copies, Priority: r.Priority,
		Expression: r.Expression, Activity: r.Activity, Comment: r.Comment,
	}
}

func derivedID(r *Rule, what []byte) [16]byte {
	sum := sha256.Sum256(append(r.ID[:], what...))
	return [16]byte(sum[:16])
}
