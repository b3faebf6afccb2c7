package core

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// skipAppliedEntries removes from a leader's request the entries that this node has already applied, and no longer
// has in its Raft log. Raft v1.7.3 would look for them in the log and refuse the request, so the leader would send
// the same snapshot forever.
func (c *Core) skipAppliedEntries(q *raft.AppendEntriesRequest) {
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
	last := &raft.Log{Index: q.PrevLogEntry, Term: q.PrevLogTerm}
	if count > 0 {
		last = q.Entries[count-1]
	}
	// If the state has applied the last of these entries, it has also applied all earlier ones.
	if !c.Config.Machine.Contradicts(last.Index, last.Term) {
		q.PrevLogEntry, q.PrevLogTerm, q.Entries = 0, 0, q.Entries[count:]
		return
	}
	// A conflict with a deposed leader is normal. A conflict with the current leader means divergence.
	if r := c.Raft(); r != nil && q.Term >= r.CurrentTerm() {
		c.Fail(fmt.Errorf("%w: the leader has an entry of term %d at index %d, and this node has applied another", halt.ErrDiverged, last.Term, last.Index))
	}
}
