package rule

import (
	"crypto/sha256"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// splitOntoDataset creates rules on a dataset: one for each rule on a container above it that is being split into
// one rule per dataset. u is the dataset's entry in the queue of pending lock updates, and processing that entry
// later creates the new rules' locks. It returns the dataset's updated record.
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

// postponeSplit schedules a retry for a container rule that is being split into one rule per dataset, after the
// creation of one dataset's rule was refused. The container rule must stay, because no other rule protects the
// dataset yet. If a client's command is creating the rule, it returns the refusal instead.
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
// Rucio, the new rule needs no quota and may copy from any RSE. Its id is also derived from the catalogue's
// revision, because an earlier rule that r created on this dataset may still be being removed.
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
