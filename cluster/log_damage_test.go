package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// TestChangedByteStopsTheNode changes one byte of a command in a stopped node's log. After a
// restart, the node stops before it applies that entry and reports a damaged log and the entry's
// index. The other nodes continue.
func TestChangedByteStopsTheNode(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	f.add("a", "name-of-a-file")
	for _, name := range f.names {
		f.counted(name, "name-of-a-file", 1)
	}
	f.close(f.nodes["a"])
	path := filepath.Join(f.dirs["a"], raftlog.FileName)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(content), "name-of-a-file")
	require.NoError(t, os.WriteFile(path, bytes.ReplaceAll(content, []byte("name-of-a-file"), []byte("name-of-a-filf")), 0o600))

	m := f.start("a")
	select {
	case err = <-m.core.Failed():
	case <-deadline(t).Done():
		t.Fatal("the node does not stop")
	}
	require.ErrorIs(t, err, halt.ErrLogDamaged)
	require.ErrorContains(t, err, path)
	require.Regexp(t, `entry \d+ of term \d+ does not match its checksum`, err.Error())
	require.Zero(t, m.machine.counter("name-of-a-filf"))
	require.Zero(t, m.machine.AppliedIndex())
	f.add("b", "later")
}

// TestEveryEntryIsSealed finds a checksum at each entry of each member, those of Raft itself
// included.
func TestEveryEntryIsSealed(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	for _, name := range f.names {
		f.add(name, "x")
	}
	for _, name := range f.names {
		f.counted(name, "x", 3)
	}
	for _, name := range f.names {
		store := f.nodes[name].core.Store
		last, err := store.LastIndex()
		require.NoError(t, err)
		kinds := map[raft.LogType]bool{}
		for index := uint64(1); index <= last; index++ {
			var l raft.Log
			require.NoError(t, store.GetLog(index, &l))
			require.NotEmpty(t, l.Extensions, "entry %d of %s at %s", index, l.Type, name)
			kinds[l.Type] = true
		}
		require.True(t, kinds[raft.LogCommand] && kinds[raft.LogConfiguration] && kinds[raft.LogNoop], kinds)
	}
}
