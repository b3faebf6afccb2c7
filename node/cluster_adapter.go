package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
)

// hasReplaced implements cluster.Config.Replaced. It drops the error, because any fault found by a read has
// already stopped the state machine.
func (n *Node) hasReplaced(clusterID [16]byte) bool {
	replaced, err := n.machine.Replaced(clusterID)
	return err == nil && replaced
}

// machine adapts the state machine to core.StateMachine, for package cluster.
type machine struct{ *fsm.Machine }

func (m machine) Registered() ([]*command.RegisterSession, error) {
	members, err := m.Members()
	if err != nil {
		return nil, err
	}
	sessions := make([]*command.RegisterSession, len(members))
	for i, member := range members {
		sessions[i] = &command.RegisterSession{
			Node: member.Node, ServerId: member.ServerID, HttpAddress: member.HTTPAddress, Version: member.Version,
		}
	}
	return sessions, nil
}

// leaderLog implements committedLog, from which the archive reads.
type leaderLog struct {
	*cluster.Node
	machine *fsm.Machine
}

// Ready returns nil once this node has applied everything that is committed. Unlike the node's
// readiness, it does not depend on the clock.
func (l leaderLog) Ready(ctx context.Context) error {
	index, err := l.ReadIndex(ctx)
	if err != nil {
		return err
	}
	return l.machine.WaitApplied(ctx, index)
}
