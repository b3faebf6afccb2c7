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

// Raft v1.7.3 sends one snapshot after another, without a pause, to a node that refuses the entries that follow
// the snapshot. These limits slow that loop down, and finally stop the node.
const (
	freeInstalls = 2                      // number of consecutive snapshots that are installed without a delay
	mostInstalls = 8                      // number of consecutive snapshots after which the node stops
	installPause = 200 * time.Millisecond // first delay before a snapshot; it doubles with each further snapshot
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
	m.trans.Notify() // the commit index has advanced, so send it to the followers
	begun := time.Now()
	m.core.applying.Store(begun.UnixNano())
	defer m.core.applying.Store(0)
	// Count and skip the entries that Replay has already applied. Raft starts at the last flush of the state,
	// so it passes them again.
	known := 0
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
