package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// forkCounter is set only at a machine that is to have another history.
const forkCounter = "fork"

func (m *memMachine) History() []byte { return []byte{byte(m.counter(forkCounter))} }

func (m *memMachine) ForkFrom(history []byte) (index uint64, found bool) {
	return 1, len(history) == 1 && history[0] != m.History()[0]
}

func (m *memMachine) fork() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counters[forkCounter] = 1
}

// The difference shows only after the leader has opened its connections.
func TestFollowerWithAnotherHistoryStops(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	odd, other := f.followers()[0], f.followers()[1]
	f.nodes[odd].machine.fork()
	require.ErrorIs(t, failure(t, f.nodes[odd]), halt.ErrDiverged)
	f.stop(odd)
	f.add(other, "x")
}

// One member with another history stops no healthy node, even if it leads.
func TestLeaderWithAnotherHistoryStopsNoStartingNode(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	odd, healthy := f.leader(), f.followers()[0]
	f.stop(healthy)
	f.nodes[odd].machine.fork()
	n := f.start(healthy)
	eventually(t, func() bool { return n.core.Raft() != nil || n.core.WhyFailed() != nil }, "it does not start")
	require.NoError(t, n.core.WhyFailed())
}
