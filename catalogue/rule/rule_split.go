package rule

import (
	"crypto/sha256"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// split makes rules for a dataset that is being settled, one for each rule on a container above it
// that is to be split (taskSplit). They are part of the same entry. It returns the record of the
// dataset, which now has rules.
func (s *settler) split(u *Unsettled, d *did.DID) (*did.DID, error) {
	rules, _, err := s.concerned(u.DID, d, u.Rules)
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
		part := r.part(u.DID, s.at)
		if part.likeAny(own) {
			continue
		}
		if refusal := s.checkOwn(part, own); refusal != nil && s.level9 {
			if err := s.putOff(r, refusal); err != nil {
				return nil, err
			}
			continue
		}
		if part.Number, err = nextNumber(s.tx); err != nil {
			return nil, err
		}
		if err := s.enter(part); err != nil {
			return nil, err
		}
		if err := s.await(u, part.Number); err != nil {
			return nil, err
		}
		u.After, made = kv.Ref{}, true
	}
	if !made {
		return d, nil
	}
	return did.MustLoad(s.tx, u.DID)
}

// putOff keeps a rule that cannot be split now, and has it split again later: it has no locks that protect the
// dataset. While the rule is made, it returns the refusal.
func (s *settler) putOff(r *Rule, refusal error) error {
	if command.CodeOf(refusal) == command.CodeInternal || s.strict && s.isNew(r) {
		return refusal
	}
	r.Error = refusal.Error()
	if r.Wake == 0 { // else another dataset is full too
		r.Wake = s.at.Time + r.repairPause()
		r.Retries++
	}
	return nil
}

// part returns the rule that a split one leaves on a dataset. As in Rucio, it needs no room, and any
// source will do. The revision is part of its id, because an earlier part may be ending.
func (r *Rule) part(dataset kv.Ref, at kv.Stamp) *Rule {
	return &Rule{
		ID: partID(r, kv.AppendNumber(kv.AppendRef0(nil, dataset), at.Revision)), DID: dataset, Type: command.TypeDataset, Account: r.Account, State: command.RuleReplicating,
		Grouping: command.GroupDataset, Notification: r.Notification, IgnoreAvailability: r.IgnoreAvailability, IgnoreAccountLimit: true,
		SplitContainer: true, Created: at.Time, Updated: at.Time, Expires: r.Expires, Copies: r.Copies, Priority: r.Priority,
		Expression: r.Expression, Activity: r.Activity, Comment: r.Comment,
	}
}

func partID(r *Rule, what []byte) [16]byte {
	sum := sha256.Sum256(append(r.ID[:], what...))
	return [16]byte(sum[:16])
}
