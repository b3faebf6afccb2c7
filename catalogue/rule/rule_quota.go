package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxSizeWork is the maximum number of collections that one command may read to compute the size of its new
// rules. Beyond that, a rule is accepted, and gets stuck if its account runs out of quota.
const maxSizeWork = 20_000

func newSizeWork() *did.WorkLimit { return &did.WorkLimit{Limited: true, Left: maxSizeWork} }

// checkCollectionQuota refuses a new rule on a large collection if its account lacks the quota, since kv.Level9. A small
// collection needs no such check, because the same command locks all its files and checks the quota for each.
//
// A file may be in several datasets. With the grouping NONE it uses quota once, so only the largest dataset
// counts. With other groupings, each dataset needs quota for all its files when its RSEs are chosen.
func (s *rseSelector) checkCollectionQuota(ref kv.Ref, d *did.DID, r *Rule, c *chooser) error {
	if !s.level9 || !s.strict || c.allowance == nil || d.Type == command.TypeFile {
		return nil
	}
	if r.SplitContainer && d.Type == command.TypeContainer { // the rules on its datasets need no quota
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
