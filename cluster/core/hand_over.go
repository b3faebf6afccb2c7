package core

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/replication"
)

// HandOverTime bounds how long a stop waits for another voter to lead: a transfer takes an election
// at most, and a stall of the disk may come before it. What is left of the time for the stop is for
// requests and the store.
const HandOverTime = 2 * time.Second

// TransferTo hands the leadership to a voter, and waits until that has worked or not. It logs the
// outcome.
func (c *Core) TransferTo(ctx context.Context, to string) error {
	r := c.Raft()
	// Raft answers when it comes to it: not while it writes its log, and never once it has stopped.
	ctx, cancel := context.WithTimeout(ctx, max(HandOverTime, 4*c.Config.Election))
	defer cancel()
	now := time.Now()
	c.HandedOver.Store(&now)
	defer r.trans.Hurry()()
	err := c.awaitSuccessor(ctx, raft.ServerID(to))
	if err == nil {
		err = within(ctx, r.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(c.AddressOf(to))))
	}
	if err != nil {
		c.Log.Warn("leadership was not handed over", "to", to, "error", err)
		return err
	}
	c.Log.Info("leadership was handed over", "to", to)
	return nil
}

// errBehind refuses to hand the leadership to a voter whose log does not move.
var errBehind = errors.New("it does not catch up with the log")

// awaitSuccessor returns when a voter has what the log has now, or this node leads no more. Raft refuses writes while it waits
// for that itself. And if it has waited in vain twice, v1.7.3 may refuse them for good (hashicorp/raft issue 696).
func (c *Core) awaitSuccessor(ctx context.Context, id raft.ServerID) error {
	r := c.Raft()
	end := replication.Mark{Term: r.CurrentTerm(), Index: r.LastIndex()}
	for began := time.Now(); r.State() == raft.Leader && c.Progress.Get(id).Match.Before(end); time.Sleep(time.Millisecond) {
		if ctx.Err() != nil || time.Since(began) > c.Config.Election {
			return errBehind
		}
	}
	return nil
}

// within returns the error of a future, or that of ctx.
func within(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
