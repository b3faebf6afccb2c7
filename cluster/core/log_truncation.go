package core

import (
	"cmp"
	"errors"

	"github.com/hashicorp/raft"
)

// tuneLog converts Config.LogBytes, the wanted size of the log, into Raft's snapshot settings, which count entries.
func (c *Core) tuneLog() {
	if !c.tuning.TryLock() {
		// CutLog is truncating the log so that a new member gets a snapshot. Do not change Raft's snapshot settings
		// meanwhile; the next call does that.
		return
	}
	defer c.tuning.Unlock()
	r := c.Raft()
	want := cmp.Or(c.Config.KeptEntries, c.Store.EntriesToKeep(c.Config.LogBytes))
	if d := float64(want) / float64(r.ReloadableConfig().TrailingLogs); d > 0.9 && d < 1.1 {
		return
	}
	if err := r.Settings.Change(func(s *raft.ReloadableConfig) { s.TrailingLogs, s.SnapshotThreshold = want, want }); err != nil {
		c.Log.Warn("cannot tune the log", "error", err)
	}
}

// neededByMembers returns the index of the first log entry that a member still needs in order to catch up from a
// snapshot that this leader sent. It returns 0 if there is none, or if this node is not the leader.
func (c *Core) neededByMembers() uint64 {
	r := c.Raft()
	if r == nil || r.State() != raft.Leader {
		return 0
	}
	return c.Progress.NeededFrom(r.CurrentTerm())
}

// CutLog takes a snapshot and truncates the log, if the log still begins at index 1 and has at least
// replayBytes. A new member then gets the snapshot instead of replaying the log. If CutLog fails, it only logs a
// warning.
func (c *Core) CutLog() {
	first, err := c.Store.FirstIndex()
	if err != nil || first > 1 || c.Store.FileBytes() < replayBytes {
		return
	}
	c.tuning.Lock()
	defer c.tuning.Unlock()
	r := c.Raft()
	var usual uint64
	if err = r.Settings.Change(func(s *raft.ReloadableConfig) { usual, s.TrailingLogs = s.TrailingLogs, joinTrailing }); err == nil {
		err = c.Change(r.Snapshot())
		err = errors.Join(err, r.Settings.Change(func(s *raft.ReloadableConfig) { s.TrailingLogs = usual }))
	}
	if err != nil {
		c.Log.Warn("the log was not cut for a new member", "error", err)
	}
}

// replayBytes is the log size from which a new node gets a snapshot instead of the log. Replaying the log
// takes many times as long as copying the state (docs/operate/sizing.md).
const replayBytes = 4 << 20

// joinTrailing is the number of entries that stay in the log when it is truncated after a snapshot for a new
// member. Healthy followers lag by fewer entries, so they can continue without a snapshot.
const joinTrailing = 64
