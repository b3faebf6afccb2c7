package core

import (
	"io"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

func openStore(t *testing.T) *raftlog.Store {
	t.Helper()
	s, err := raftlog.Open(pinned.Unchecked(t.TempDir()), prometheus.ObserverFunc(func(float64) {}))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

// durable is a state machine that holds everything up to an index without the log.
type durable struct {
	StateMachine
	*raft.DiscardSnapshotStore
	index uint64
}

func (d durable) Snapshots() raft.SnapshotStore { return d }

func (d durable) AppliedIndex() uint64 { return d.index }

func (d durable) List() ([]*raft.SnapshotMeta, error) {
	if d.index == 0 {
		return nil, nil
	}
	return []*raft.SnapshotMeta{{Index: d.index}}, nil
}

func TestLogMustFollowState(t *testing.T) {
	memory, err := nodefile.LoadMemory(pinned.Unchecked(t.TempDir()), false)
	require.NoError(t, err)
	c := &Core{Store: openStore(t), Memory: memory}
	c.startLife(slog.New(slog.DiscardHandler))
	defer c.Tasks.Wait()
	defer c.End()
	check := func(held uint64) error {
		c.Config.Machine = durable{index: held}
		return c.checkLog()
	}
	require.NoError(t, check(0))
	require.NoError(t, c.Store.StoreLog(&raft.Log{Index: 10}))
	require.ErrorContains(t, check(0), "begins at index 10")
	require.ErrorContains(t, check(8), "ends at 8")
	require.NoError(t, check(9))
}

// restoring is a state machine that takes any snapshot, all of one index.
type restoring struct {
	StateMachine
	index uint64
}

func (restoring) Restore(io.ReadCloser) error { return nil }

func (r restoring) AppliedIndex() uint64 { return r.index }

func (r restoring) Position() (index, term uint64) { return r.index, 0 }

// The number of snapshots in a row from which the log cannot continue is bounded. A slow member may
// need any number of others, since the leader may cut its log during each install.
func TestInstallsInARowAreBounded(t *testing.T) {
	c := &Core{Store: openStore(t)}
	c.startLife(slog.New(slog.DiscardHandler))
	defer c.End()
	c.Config.Machine = restoring{nil, 11}
	slow := raftMachine{c.Config.Machine, c, c.Store, nil}
	for range 3 * mostInstalls {
		require.NoError(t, slow.Restore(nil))
	}
	for i := uint64(1); i <= 10; i++ {
		require.NoError(t, c.Store.StoreLog(&raft.Log{Index: i, Type: raft.LogNoop}))
	}
	c.Config.Machine = restoring{nil, 5}
	m := raftMachine{c.Config.Machine, c, c.Store, nil}
	for range freeInstalls {
		require.NoError(t, m.Restore(nil))
	}
	c.Store.SnapshotsInRow.Store(mostInstalls)
	err := m.Restore(nil)
	require.ErrorIs(t, err, halt.ErrDiverged)
	require.Equal(t, err, <-c.Failed())
}
