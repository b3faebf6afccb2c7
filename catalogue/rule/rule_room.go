package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxSums is the maximum number of collections that one command may read to compute the size of its new
// rules. Beyond that, a rule is accepted, and gets stuck if its account runs out of room.
const maxSums = 20_000

func newSums() *did.WorkLimit { return &did.WorkLimit{Limited: true, Left: maxSums} }

// checkRoom refuses a new rule for a large collection that its account has no room for, since kv.Level9. For
// a small one, the same command locks all files, and refuses if there is no room for one.
//
// A file may be in several datasets. With the grouping NONE it takes room once, so only the largest dataset counts.
// Else each dataset needs room for all its files when its RSEs are chosen.
func (s *settler) checkRoom(ref kv.Ref, d *did.DID, r *Rule, c *chooser) error {
	if !s.level9 || !s.strict || c.allowance == nil || d.Type == command.TypeFile {
		return nil
	}
	if r.SplitContainer && d.Type == command.TypeContainer { // its parts need no room
		return nil
	}
	few, err := did.HoldsFew(s.tx, ref, d, s.sums)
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
	if files <= filesAtOnce {
		return nil
	}
	places := make([]*rse.RSE, len(c.candidates))
	for i := range c.candidates {
		places[i] = c.candidates[i].RSE
	}
	allowed, err := c.allowance.AllowsAmong(places, size, int(r.Copies))
	if err == nil && !allowed {
		err = noRoom()
	}
	return err
}
