package core

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// Raft v1.7.3 sends one snapshot after another, without a pause, to a node that refuses the entries that follow
// the snapshot. These limits slow that loop down, and finally stop the node.
const (
	freeInstalls = 2                      // number of consecutive snapshots that are installed without a delay
	mostInstalls = 8                      // number of consecutive snapshots after which the node stops
	installPause = 200 * time.Millisecond // first delay before a snapshot; it doubles with each further snapshot
)

// raftMachine adapts the state machine to Raft. After it installs a snapshot, it drops the log entries that the
// snapshot replaces. It also counts consecutive snapshots that reach no further than the node's log already does,
// to detect a leader that sends snapshots in an endless loop.
type raftMachine struct {
	StateMachine
	core  *Core
	cache raft.LogStore // Raft's in-memory cache of the latest log entries
	trans *replication.Transport
}

// timedResult is the state machine's result for an entry, with the time at which apply began with the entry's
// batch.
type timedResult struct {
	result any
	begun  time.Time
}

// ApplyBatch implements raft.BatchingFSM. It records the time at which it starts to apply the entries, because the
// state machine itself has no clock.
func (m raftMachine) ApplyBatch(entries []*raft.Log) []any {
	m.trans.Notify() // the commit index has advanced, so send it to the followers
	begun := time.Now()
	m.core.applying.Store(&begun)
	defer m.core.applying.Store(nil)
	// Skip the entries that the node already applied from its own log at startup (Replay). Raft does not know of
	// that, and passes every entry after the state's last flush to disk.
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
	// Drop the log entries that the snapshot replaces, and clear Raft's in-memory log cache. That cache empties
	// itself on any DeleteRange call, so deleting the empty range 1 to 0 is enough.
	if err := errors.Join(m.core.Store.DropReplaced(m.Position()), m.cache.DeleteRange(1, 0)); err != nil {
		m.core.Fail(err)
		return err
	}
	last, err := m.core.Store.LastIndex()
	if err != nil {
		return err
	}
	if last < m.AppliedIndex() {
		// The installed snapshot is newer than this node's whole log, so the node has made progress. Reset the
		// count of consecutive snapshots, which detects a leader that resends them endlessly. If another one
		// follows now, the leader has merely truncated its log during this installation.
		inRow.Store(0)
		return nil
	}
	inRow.Add(1)
	return nil
}
