package fsm

import (
	"bytes"
	"io"
	"maps"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/fsm/archive"
)

// readCopy returns the stream of a copy, and the digest of what the copy shows.
func readCopy(t testing.TB, c *Copy) (stream []byte, digest string) {
	t.Helper()
	digest, err := c.Digest(t.Context())
	require.NoError(t, err)
	stream, err = io.ReadAll(c)
	require.NoError(t, err)
	require.EqualValues(t, c.Size, len(stream))
	return stream, digest
}

// A copy has everything that was applied before it and nothing of what came later, and an empty
// machine that installs it has the same digest.
func TestCopyIsConsistent(t *testing.T) {
	m := newMachine(t)
	history := randomHistory(t, 8, 80)
	apply(t, m, history[:40]...) // not flushed
	want, index := stateDigest(t, m), m.AppliedIndex()
	c, err := m.Copy(t.Context())
	require.NoError(t, err)
	require.Equal(t, index, c.Index)
	apply(t, m, history[40:]...)
	stream, digest := readCopy(t, c)
	require.Equal(t, want, digest)
	require.NoError(t, c.Close())
	require.Len(t, listFiles(t, m.cfg.fs), 1, "the copy is removed")

	other := newMachine(t)
	require.NoError(t, other.Install(bytes.NewReader(stream)))
	require.Equal(t, want, stateDigest(t, other))
	require.Equal(t, index, other.AppliedIndex())
	require.Error(t, other.Install(bytes.NewReader(stream)), "it is not empty")
	apply(t, other, history[40:]...)
	require.Equal(t, stateDigest(t, m), stateDigest(t, other), "both reach the same state")
}

// A damaged copy leaves the machine empty and usable.
func TestInstallRefusesDamage(t *testing.T) {
	source, _ := filled(t, vfs.NewMem(), 8, 40)
	c, err := source.Copy(t.Context())
	require.NoError(t, err)
	whole, _ := readCopy(t, c)
	require.NoError(t, c.Close())
	m := newMachine(t)
	flipped := slices.Clone(whole)
	flipped[len(flipped)/2] ^= 4
	for _, damaged := range [][]byte{nil, whole[:len(whole)/2], flipped} {
		require.ErrorIs(t, m.Install(bytes.NewReader(damaged)), archive.ErrMalformed)
		require.Zero(t, m.AppliedIndex())
		require.Len(t, listFiles(t, m.cfg.fs), 1)
	}
	require.NoError(t, m.Install(bytes.NewReader(whole)))
}

// The state of a cluster that was founded again differs in the cluster's id, and in what it has
// replaced, in the pause of deletions, in its revision and feed, and in nothing else; all survive a restart.
func TestRefound(t *testing.T) {
	fs := vfs.NewMem()
	m := mustOpen(t, testConfig(fs))
	require.Error(t, m.Refound(t.Context(), [16]byte{2}, true), "no cluster yet")
	apply(t, m, entry(t, 1, genesis(t, 1)))
	old, found := m.ClusterID()
	require.True(t, found)
	before := everyKey(t, m)

	require.NoError(t, m.Refound(t.Context(), [16]byte{2}, false))
	replaced, err := m.Replaced(old)
	require.NoError(t, err)
	require.False(t, replaced)
	after := everyKey(t, m)
	require.Equal(t, string([]byte{2, 15: 0}), after[string(kv.SystemKey(kv.SystemCluster))])
	after[string(kv.SystemKey(kv.SystemCluster))] = before[string(kv.SystemKey(kv.SystemCluster))]
	pause := string(kv.SystemKey("setting/" + kv.SettingPauseDeletions))
	require.Contains(t, after[pause], "true")
	delete(after, pause)
	for _, keys := range []map[string]string{before, after} {
		maps.DeleteFunc(keys, func(key, _ string) bool {
			return key[0] == kv.TableChange || key == string(kv.SystemKey("clock")) || key == string(kv.SystemKey(changes.SystemFeed))
		})
	}
	require.Equal(t, before, after)

	require.NoError(t, m.Refound(t.Context(), [16]byte{3}, true))
	require.NoError(t, m.Refound(t.Context(), [16]byte{4}, true))
	require.NoError(t, m.Close())
	m = mustOpen(t, testConfig(fs))
	id, _ := m.ClusterID()
	require.Equal(t, [16]byte{4}, id)
	for id, want := range map[[16]byte]bool{old: false, {2}: true, {3}: true, {4}: false} {
		replaced, err := m.Replaced(id)
		require.NoError(t, err)
		require.Equal(t, want, replaced, "%x", id)
	}
}

// everyKey returns what all nodes share of the state.
func everyKey(t testing.TB, m *Machine) map[string]string {
	t.Helper()
	v, err := m.View()
	require.NoError(t, err)
	defer v.Close()
	all := map[string]string{}
	low, high := kv.SharedRange()
	require.NoError(t, v.Scan(low, high, func(key, value []byte) (bool, error) {
		all[string(key)] = string(value)
		return true, nil
	}))
	return all
}
