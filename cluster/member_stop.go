package cluster

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// Shutdown transfers leadership if this node is the leader, tells the other members that it stops, and stops
// everything. If ctx ends first, Shutdown returns an error, and the stop continues in the background.
func (m *Member) Shutdown(ctx context.Context) error {
	if !m.core.Stop() {
		return nil
	}
	done := make(chan error, 1)
	go func() {
		m.handOver(ctx)
		m.watch.Notify(ctx, true)
		m.core.End()
		done <- m.core.CloseParts(m.core.Voters() > 1 && m.watch.MajorityLeft())
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		m.core.End()
		return fmt.Errorf("cluster: shutdown: %w", ctx.Err())
	}
}

// HandOver begins a stop: if this node leads, it transfers leadership. The node then runs as a
// follower until Shutdown, so it still accepts commands and can finish pending ones. HandOver
// returns when ctx ends at the latest.
func (m *Member) HandOver(ctx context.Context) {
	m.core.Stopping.Store(true)
	m.handOver(ctx)
}

// handOver transfers leadership to the healthiest other voter, so that writes resume at once.
func (m *Member) handOver(ctx context.Context) {
	c := m.core.Raft()
	if c == nil || c.State() != raft.Leader || m.core.Leadership.Get().Stalled || m.core.Ctx.Err() != nil {
		return
	}
	m.watch.Probe()
	if next, found := voters.Successor(m.watch.Members(), m.core.ServerID()); found {
		_ = m.core.TransferTo(ctx, next.ID) // TransferTo logs its error
	}
}
