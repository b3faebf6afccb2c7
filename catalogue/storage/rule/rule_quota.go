package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxSizeWork is the maximum number of collections that one command may read to compute the size of its new
// rules. Beyond that, a rule is accepted, and gets stuck if its account runs out of quota.
const maxSizeWork = 20_000

func newSizeWork() *did.WorkLimit { return &did.WorkLimit{Limited: true, Left: maxSizeWork} }

// checkCollectionQuota refuses a new rule on a large collection if its account lacks the quota, since feature level 9. A small
// collection needs no such check, because the same command locks all its files and checks the quota for each.
//
// A file may be in several datasets. With the grouping NONE it uses quota once, so only the largest dataset
// counts. With other groupings, each dataset needs quota for all its files when its RSEs are chosen.
func (s *rseSelector) checkCollectionQuota(ref kv.Ref, d *did.DID, r *Rule, c *chooser) error {
	if !s.level9 || !s.strict || c.allowance == nil || d.Type == command.TypeFile {
		return nil
	}
	// A container rule with the option SplitContainer becomes one rule per dataset. Those rules are exempt from
	// quota, as in Rucio.
	if r.SplitContainer && d.Type == command.TypeContainer {
		return nil
	}
	few, err := did.HoldsFew(s.tx, ref, d, s.sizeWork)
	if err != nil || !few {
		return err
	}
	var size, files uint64
	for dataset, err := range did.Datasets(s.tx, ref, d.Type) {
		if err != nil {
			return err
		}
		record, err := did.MustLoad(s.tx, dataset)
		if err != nil {
			return err
		}
		files += record.Length
		if r.Grouping == command.GroupNone {
			size = max(size, record.Size)
		} else {
			size += record.Size
		}
	}
	if files <= clientFileBudget {
		return nil
	}
	places := make([]*rse.RSE, len(c.candidates))
	for i := range c.candidates {
		places[i] = c.candidates[i].RSE
	}
	allowed, err := c.allowance.AllowsAmong(places, size, int(r.Copies))
	if err == nil && !allowed {
		err = quotaError()
	}
	return err
}

// remainingQuota returns the remaining quota of a rule's account, or nil if the rule needs no quota.
func (s *rseSelector) remainingQuota(r *Rule) (*limit.Allowance, error) {
	if r.IgnoreAccountLimit || r.State == command.RuleWaitingApproval {
		return nil, nil
	}
	if a, known := s.allowances[r.Account]; known {
		return a, nil
	}
	holder, err := kv.AccountName(s.tx, r.Account)
	if err != nil {
		return nil, err
	}
	free, err := account.NeedsNoRoom(s.tx, holder)
	if err != nil {
		return nil, err
	}
	var a *limit.Allowance
	if !free {
		a, err = s.usage.Allowance(s.tx, r.Account)
	}
	if err == nil {
		s.allowances[r.Account] = a
	}
	return a, err
}

// checkQuota returns CodeInsufficientAccountLimit if the rule's account may not lock that many more bytes at an RSE.
func (s *rseSelector) checkQuota(r *Rule, element *rse.RSE, bytes uint64) error {
	a, err := s.remainingQuota(r)
	if err != nil || a == nil {
		return err
	}
	allowed, err := a.Allows(element, bytes)
	if err == nil && !allowed {
		err = quotaError()
	}
	return err
}

func quotaError() error {
	return command.Errorf(command.CodeInsufficientAccountLimit, "There is insufficient quota on any of the target RSE's to fulfill the operation.")
}

// withQuota returns the candidates where the account may lock size more bytes. It returns
// CodeInsufficientAccountLimit if fewer candidates than copies remain.
func (c *chooser) withQuota(candidates []candidate, size uint64) ([]candidate, error) {
	if c.allowance == nil {
		return candidates, nil
	}
	roomy, err := filterCandidates(candidates, func(one *rse.RSE) (bool, error) { return c.allowance.Allows(one, size) })
	if err == nil && len(roomy) < c.copies {
		err = quotaError()
	}
	return roomy, err
}

// withQuotaForNewReplicas returns the candidate RSEs that already hold one of the files, or at which the rule's
// account has enough quota for all of them. Replicas that the account has registered count against that quota even
// if no rule locks them. If fewer RSEs would remain than the rule needs copies, it returns all candidates, and the
// quota is checked later, when each file is locked.
func (c *chooser) withQuotaForNewReplicas(candidates []candidate, u *fileGroup) ([]candidate, error) {
	if c.allowance == nil {
		return candidates, nil
	}
	roomy, err := filterCandidates(candidates, func(one *rse.RSE) (bool, error) {
		if u.present[one.ID] > 0 {
			return true, nil
		}
		return c.allowance.AllowsNew(one, u.size)
	})
	if len(roomy) < c.copies {
		return candidates, err
	}
	return roomy, err
}

// checkQuotaForLock returns CodeInsufficientAccountLimit if the rule's account lacks the quota to lock the file
// at an RSE. Since feature level 10, the unlocked replicas that the account has registered count too, unless this
// replica is one of them.
func (f *lockedFile) checkQuotaForLock(r *Rule, element *rse.RSE) error {
	if err := f.selector.checkQuota(r, element, f.d.Bytes); err != nil || !f.level10 || f.d.Bytes == 0 {
		return err
	}
	if i, found := f.d.Replica(element.ID); found && f.d.Replicas[i].Registrant == r.Account && len(f.d.Replicas[i].Locks) == 0 {
		return nil
	}
	a, err := f.selector.remainingQuota(r)
	if err != nil || a == nil {
		return err
	}
	if allowed, err := a.AllowsNew(element, f.d.Bytes); err != nil || allowed {
		return err
	}
	return command.Errorf(command.CodeInsufficientAccountLimit, "%s Replicas that the account has registered, and that no rule locks, count against it.", quotaError().Error())
}
