package core

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/replication"
)

// Replay applies the log up to the last entry that this node remembers as committed. Call it before
// the node serves anything. After a crash, the state is back at its last flush, which may be days
// old, and Raft applies nothing until a majority has elected a leader.
func (c *Core) Replay(ctx context.Context) error {
	machine, commit := c.Config.Machine, c.Memory.Commit()
	from := machine.AppliedIndex() + 1
	if commit.Index < from {
		return nil
	}
	if err := c.Memory.CheckLog(c.Store, from-1); err != nil {
		return err
	}
	if err := c.Store.CheckBeginning(from - 1); err != nil {
		return err
	}
	if err := c.Store.Verify(ctx, from, commit.Index); err != nil {
		return err
	}
	var last raft.Log
	if err := c.Store.GetLog(commit.Index, &last); err != nil || last.Term != commit.Term {
		// If the entry at the saved commit index is readable but has another term, err is nil and nothing is
		// replayed: this node's log differs from the committed one, and only a leader can repair it.
		return err
	}
	began := time.Now()
	c.Log.Info("applying the committed log", "from", from, "to", commit.Index)
	var batch []*raft.Log
	err := c.Store.Read(from, commit.Index, func(l *raft.Log) bool {
		if l.Type == raft.LogCommand || l.Type == raft.LogConfiguration { // Raft gives only these to the state machine
			batch = append(batch, l)
		}
		if len(batch) == replication.RaftEntries || l.Index == commit.Index && len(batch) > 0 {
			machine.ApplyBatch(batch)
			batch = nil
		}
		return ctx.Err() == nil && machine.Err() == nil
	})
	if err = errors.Join(err, machine.Err(), ctx.Err()); err != nil {
		return err
	}
	c.Log.Info("the committed log is applied", "took", time.Since(began).Round(time.Millisecond))
	return nil
}
