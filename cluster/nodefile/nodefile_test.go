package nodefile

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// TestSmallFiles changes each byte of a file in turn: it is refused, or says the same.
func TestSmallFiles(t *testing.T) {
	dir := t.TempDir()
	whole := Identity{Name: "n1", Incarnation: "0123456789abcdef", Cluster: "000102030405060708090a0b0c0d0e0f", Started: true}
	require.NoError(t, SaveIdentity(pinned.Unchecked(dir), whole))
	path := filepath.Join(dir, IdentityName)
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	for at := range b {
		for _, change := range []byte{1, 0x5a, 0x80} {
			changed := append([]byte(nil), b...)
			changed[at] ^= change
			require.NoError(t, os.WriteFile(path, changed, 0o600))
			if got, err := LoadIdentity(dir); err != nil {
				require.ErrorIs(t, err, halt.ErrFolderIncomplete)
			} else {
				require.Equal(t, whole, got, "%s", changed)
			}
		}
	}
	for n := range len(b) - 1 { // without the line break it is whole
		require.NoError(t, os.WriteFile(path, b[:n], 0o600))
		_, err := LoadIdentity(dir)
		require.ErrorIs(t, err, halt.ErrFolderIncomplete)
	}

	earlier, err := json.Marshal(whole) // had no checksum
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, append(earlier, '\n'), 0o600))
	got, err := LoadIdentity(dir)
	require.NoError(t, err)
	require.Equal(t, whole, got)

	later := map[string]any{"name": "n1", "incarnation": "0123", "later": true} // a member that this version does not know
	require.NoError(t, raftlog.WriteFile(pinned.Unchecked(filepath.Dir(path)), filepath.Base(path), later))
	_, err = LoadIdentity(dir)
	require.NoError(t, err)
}

// TestLostMemoryIsRefused removes the file once the node has written it; a new node, or one of an
// earlier version, has none.
func TestLostMemoryIsRefused(t *testing.T) {
	dir := t.TempDir()
	m, err := LoadMemory(pinned.Unchecked(dir), false)
	require.NoError(t, err)
	require.False(t, m.Exists())
	require.NoError(t, m.Save())
	require.False(t, m.Exists(), "there is no news")
	m.Committed(replication.Mark{Term: 1, Index: 2})
	require.NoError(t, m.Save())
	require.True(t, m.Exists())
	m, err = LoadMemory(pinned.Unchecked(dir), true)
	require.NoError(t, err)
	require.Equal(t, replication.Mark{Term: 1, Index: 2}, m.Commit())
	require.NoError(t, os.Remove(filepath.Join(dir, MemoryName)))
	_, err = LoadMemory(pinned.Unchecked(dir), true)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete)
}

func TestIdentityRoundTrip(t *testing.T) {
	dir := t.TempDir()
	_, err := LoadIdentity(dir)
	require.ErrorIs(t, err, ErrNoIdentity)
	m, err := NewIdentity("a")
	require.NoError(t, err)
	m.Cluster, m.Forming, m.Started = "00112233445566778899aabbccddeeff", 3, true
	require.NoError(t, SaveIdentity(pinned.Unchecked(dir), m))
	got, err := LoadIdentity(dir)
	require.NoError(t, err)
	require.Equal(t, m, got)
	id := got.ClusterID()
	require.Equal(t, m.Cluster, hex.EncodeToString(id[:]))
}

func TestIsLost(t *testing.T) {
	require.True(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 3, Index: 11}, 0))
	require.True(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 4, Index: 2}, 3))
	require.False(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 3, Index: 11}, 2))
	require.False(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 3, Index: 11}, 1), "no other node could readmit the only voter")
	require.False(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 2, Index: 11}, 0))
	require.False(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{Term: 3, Index: 10}, 0))
	require.False(t, IsLost(replication.Mark{Term: 3, Index: 10}, replication.Mark{}, 0), "a member of an earlier version does not know")
}
