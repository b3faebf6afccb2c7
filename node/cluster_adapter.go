package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
)

// replaced implements cluster.Config.Replaced. It drops the error, because any fault found by a read
// has already latched the state machine.
func (n *Node) replaced(clusterID [16]byte) bool {
	replaced, err := n.machine.Replaced(clusterID)
	return err == nil && replaced
}

// machine is the state machine as package cluster wants to see it.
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

// leaderLog is the log as the archive reads it.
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
