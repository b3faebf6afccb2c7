package core

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// DurableIndex returns the index up to which the state is durable without the log, or 0 for an empty state.
func (c *Core) DurableIndex() (uint64, error) {
	list, err := c.Config.Machine.Snapshots().List()
	if err != nil || len(list) == 0 {
		return 0, err
	}
	return list[0].Index, nil
}

// checkLog returns an error if the log has a gap after the state, or lacks entries that this node knew to be
// committed. It verifies the entries that Raft is about to apply. It verifies older entries, which only other
// members may need, in the background.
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

// guardLog refuses to drop the end of the log, from low to last, if this node has applied entries of
// it or knows them to be committed. It then fails the node, because the cluster has lost them. After a
// crash, the remembered commit index may be a few seconds old.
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
	// The log may still hold uncommitted entries below the index of an installed snapshot. Their term differs from
	// that of the applied entries, so they may be dropped.
	if c.Config.Machine.Contradicts(at, l.Term) || (at == remembered.Index && l.Term != remembered.Term) {
		return nil
	}
	err := fmt.Errorf("%w: the leader has other entries from index %d on; this node knows those up to %d to be committed, and its log ends at %d",
		halt.ErrDiverged, low, known, last)
	c.Fail(err)
	return err
}

// Raft v1.7.3 sends one snapshot after another, without a pause, to a node that refuses the entries that follow
// the snapshot. These limits slow that loop down, and finally stop the node.
const (
	freeInstalls = 2                      // installed at once
	mostInstalls = 8                      // after these the node stops
	installPause = 200 * time.Millisecond // before the next one, doubled for each that follows
)

// raftMachine is the state machine as Raft sees it. It trims the log after each installed snapshot, and
// counts consecutive snapshots that end within the log.
type raftMachine struct {
	StateMachine
	core  *Core
	cache raft.LogStore // of the latest entries
	trans *replication.Transport
}

// timedResult is the state machine's result for an entry, with the time at which apply began with the entry's
// batch.
type timedResult struct {
	result any
	begun  time.Time
}

// ApplyBatch implements raft.BatchingFSM. It records when apply begins, because the state machine has no clock.
func (m raftMachine) ApplyBatch(entries []*raft.Log) []any {
	m.trans.Notify() // followers may apply these too
	begun := time.Now()
	m.core.applying.Store(begun.UnixNano())
	defer m.core.applying.Store(0)
	known := 0 // Raft starts from the durable part of the state, and passes the entries of Replay again
	for known < len(entries) && entries[known].Index <= m.core.replayed {
		known++
	}
	results := make([]any, known, len(entries))
	if known < len(entries) {
		results = append(results, m.StateMachine.ApplyBatch(entries[known:])...)
	}
	for i, result := range results {
		results[i] = timedResult{result, begun}
	}
	return results
}

func (m raftMachine) Restore(stream io.ReadCloser) error {
	inRow := &m.core.Store.SnapshotsInRow
	k := inRow.Load()
	if k >= mostInstalls {
		err := fmt.Errorf("%w: %d snapshots in a row were installed and the log did not go on from any", halt.ErrDiverged, mostInstalls)
		m.core.Fail(err)
		return err
	}
	if k >= freeInstalls {
		m.core.Log.Warn("the leader sends snapshot after snapshot", "in_a_row", k+1)
		m.core.Sleep(installPause<<(k-freeInstalls), nil)
	}
	if err := m.StateMachine.Restore(stream); err != nil {
		return err
	}
	// Deleting the empty range 1 to 0 clears Raft's log cache, which drops all entries at any deletion.
	if err := errors.Join(m.core.Store.DropReplaced(m.Position()), m.cache.DeleteRange(1, 0)); err != nil {
		m.core.Fail(err)
		return err
	}
	last, err := m.core.Store.LastIndex()
	if err != nil {
		return err
	}
	if last < m.AppliedIndex() {
		// The snapshot took this node beyond the end of its log, which is progress, so reset the count of repeated
		// snapshots. If another one follows, the leader has truncated its log during this installation.
		inRow.Store(0)
		return nil
	}
	inRow.Add(1)
	return nil
}
