package cluster

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// Shutdown transfers leadership if this node is the leader, tells the other members that it stops, and stops
// everything. If ctx ends first, Shutdown returns an error, and the stop continues in the background.
func (n *Node) Shutdown(ctx context.Context) error {
	if !n.core.Stop() {
		return nil
	}
	done := make(chan error, 1)
	go func() {
		n.handOver(ctx)
		n.watch.Notify(ctx, true)
		n.core.End()
		done <- n.core.CloseParts(n.core.Voters() > 1 && n.watch.MajorityLeft())
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		n.core.End()
		return fmt.Errorf("cluster: shutdown: %w", ctx.Err())
	}
}

// HandOver begins a stop: if this node leads, it transfers leadership. The node then runs as a
// follower until Shutdown, so it still accepts commands and can finish pending ones. HandOver
// returns when ctx ends at the latest.
func (n *Node) HandOver(ctx context.Context) {
	n.core.Stopping.Store(true)
	n.handOver(ctx)
}

// handOver transfers leadership to the healthiest other voter, so that writes resume at once.
func (n *Node) handOver(ctx context.Context) {
	c := n.core.Raft()
	if c == nil || c.State() != raft.Leader || n.core.Leadership.Get().Stalled || n.core.Ctx.Err() != nil {
		return
	}
	n.watch.Probe()
	if next, found := voters.Successor(n.watch.Members(), n.core.ServerID()); found {
		_ = n.core.TransferTo(ctx, next.ID) // TransferTo logs its error
	}
}
