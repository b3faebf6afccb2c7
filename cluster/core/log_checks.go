package core

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// DurableIndex returns the index up to which the state is durable without the log, or 0 for an empty state.
func (c *Core) DurableIndex() (uint64, error) {
	list, err := c.Config.Machine.Snapshots().List()
	if err != nil || len(list) == 0 {
		return 0, err
	}
	return list[0].Index, nil
}

// checkLog returns an error if entries are missing between the last one in the durable state and the start of the
// Raft log, or if the log lacks entries that this node knew to be committed. It checks the entries that Raft is
// about to apply for damage. It checks older entries, which only other members may need, in the background.
func (c *Core) checkLog() error {
	durable, err := c.DurableIndex()
	if err != nil {
		return err
	}
	if err := c.Store.CheckBeginning(durable); err != nil {
		return err
	}
	if err := c.Store.Verify(c.Ctx, durable+1, ^uint64(0)); err != nil {
		return err
	}
	c.Tasks.Go(func() {
		if err := c.Store.Tidy(c.Ctx, durable); err != nil && c.Ctx.Err() == nil && !errors.Is(err, halt.ErrDiskFull) {
			c.Fail(err)
		}
	})
	return c.Memory.CheckLog(c.Store, c.Config.Machine.AppliedIndex())
}

// guardLog refuses to truncate the end of the log, from low to last, if this node has applied any of those
// entries or knows that they are committed. It then fails the node, because the cluster has lost committed
// entries. After a crash, the saved commit index that it relies on may be a few seconds old.
func (c *Core) guardLog(low, last uint64) error {
	remembered := c.Memory.Commit()
	known := max(remembered.Index, c.Config.Machine.AppliedIndex())
	if r := c.Raft(); r != nil {
		known = max(known, r.CommitIndex())
	}
	if low > known {
		return nil
	}
	at := min(known, last)
	var l raft.Log
	if err := c.Store.GetLog(at, &l); err != nil {
		return err
	}
	// After a snapshot is installed, the log may still hold never-committed entries at indexes that the snapshot
	// covers. Such an entry has another term than the committed one at its index, so truncating it is allowed.
	if c.Config.Machine.Contradicts(at, l.Term) || (at == remembered.Index && l.Term != remembered.Term) {
		return nil
	}
	err := fmt.Errorf("%w: the leader has other entries from index %d on; this node knows those up to %d to be committed, and its log ends at %d",
		halt.ErrDiverged, low, known, last)
	c.Fail(err)
	return err
}
