package node

import (
	"context"
	"io"
	"math"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

// hasReplaced reports whether this node's cluster was recovered from the data of the cluster with the given id,
// and so succeeds it. It returns false on a read error, because such an error has already stopped the state
// machine.
func (n *Node) hasReplaced(clusterID [16]byte) bool {
	replaced, err := n.machine.Replaced(clusterID)
	return err == nil && replaced
}

// machine adapts the state machine to core.StateMachine, for package cluster.
type machine struct {
	*fsm.Machine
	heap *heapgate.Gate
}

// ApplyBatch implements raft.BatchingFSM. It tells the heap's gate that apply may need memory, but never waits for it.
func (m machine) ApplyBatch(entries []*raft.Log) []any {
	bytes := 0
	for _, entry := range entries {
		bytes += len(entry.Data)
	}
	defer m.heap.Work(bytes)()
	return m.Machine.ApplyBatch(entries)
}

// Restore implements raft.FSM.
func (m machine) Restore(snapshot io.ReadCloser) error {
	defer m.heap.Work(math.MaxInt)()
	return m.Machine.Restore(snapshot)
}

func (m machine) Registered() ([]*command.RegisterSession, error) {
	members, err := m.Members()
	if err != nil {
		return nil, err
	}
	sequences := make([]*command.RegisterSession, len(members))
	for i, member := range members {
		sequences[i] = &command.RegisterSession{
			Node: member.Node, ServerId: member.ServerID, HttpAddress: member.HTTPAddress, Version: member.Version,
		}
	}
	return sequences, nil
}

// leaderLog gives the log archiver, which saves Raft log entries for point-in-time restores, access to this node's
// committed entries. It implements committedLog.
type leaderLog struct {
	*cluster.Member
	machine *fsm.Machine
}

// Ready returns nil once this node has applied all committed log entries. Unlike the node's readiness check for
// clients, it does not depend on the node's clock.
func (l leaderLog) Ready(ctx context.Context) error {
	index, err := l.ReadIndex(ctx)
	if err != nil {
		return err
	}
	return l.machine.WaitApplied(ctx, index)
}
