package core

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// Raft v1.7.3 does not fit a follower's log to a snapshot that it installs. This file does.

// dropReplaced removes the entries up to the end of the state, unless the log has that very entry (figure 13 of the Raft
// paper). Some of them may never have been committed. If they stayed, this node would archive them, and as a leader send
// them as committed ones. Raft itself replaces what does not fit behind them.
func (c *Core) dropReplaced() error {
	index, term := c.Config.Machine.Position()
	first, err := c.Store.FirstIndex()
	if err != nil || first == 0 || first > index {
		return err
	}
	var own raft.Log
	if err := c.Store.GetLog(index, &own); !errors.Is(err, raft.ErrLogNotFound) && (err != nil || own.Term == term) {
		return err
	}
	return c.Store.DropThrough(index)
}

// skipHeld takes from a request what the state holds and the log does not. Raft would look for that in the log and
// refuse the request, and the leader would send the same snapshot again.
func (c *Core) skipHeld(q *raft.AppendEntriesRequest) {
	held := c.Config.Machine.AppliedIndex()
	if q.PrevLogEntry == 0 || q.PrevLogEntry > held {
		return
	}
	first, err := c.Store.FirstIndex()
	if first > 0 {
		held = min(held, first-1)
	}
	if err != nil || q.PrevLogEntry > held {
		return
	}
	count := min(held-q.PrevLogEntry, uint64(len(q.Entries)))
	contradicts := c.Config.Machine.Contradicts
	if contradicts(q.PrevLogEntry, q.PrevLogTerm) || slices.ContainsFunc(q.Entries[:count], func(e *raft.Log) bool { return contradicts(e.Index, e.Term) }) {
		return // the snapshot that follows finds out who has lost what
	}
	q.PrevLogEntry, q.PrevLogTerm, q.Entries = 0, 0, q.Entries[count:]
}
