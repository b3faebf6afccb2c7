package fsm

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// unknownVersions holds values that no release up to this one writes: schema versions, and feature levels in
// the higher bits of the same number.
var unknownVersions = map[string]uint64{
	"newer schema version": kv.SchemaVersion + 1, "newer feature level": kv.SchemaVersion | (kv.NewestFeatureLevel+1)<<8,
	"schema version of a build": kv.SchemaVersion - 1, "feature level of a build": kv.SchemaVersion | (kv.Level8-1)<<8,
}

// withVersions returns a machine whose store has other versions, on disk.
func withVersions(t *testing.T, fs vfs.FS, versions uint64) *Machine {
	t.Helper()
	m := mustOpen(t, testConfig(fs))
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 1)))
	key := kv.SystemKey("schema")
	value, found, err := m.reader.Get(key)
	require.NoError(t, err)
	require.True(t, found)
	value = binary.AppendUvarint(slices.Clone(value[:1]), versions)
	require.NoError(t, m.stores.live.db.Set(key, value, pebble.NoSync))
	takeSnapshot(t, m)
	return m
}

func TestStoreOfUnknownVersionIsNotOpened(t *testing.T) {
	for name, versions := range unknownVersions {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			require.NoError(t, withVersions(t, fs, versions).Close())
			_, err := Open(testConfig(fs))
			require.ErrorIs(t, err, errUnknownVersion)
			require.Len(t, listFiles(t, fs), 1, "the store is left to another program")
		})
	}
}

// A leader sends what was not installed again: a state that this program will never know must stop
// the node.
func TestSnapshotOfUnknownVersionLatches(t *testing.T) {
	for name, versions := range unknownVersions {
		t.Run(name, func(t *testing.T) {
			meta, b := stream(t, withVersions(t, vfs.NewMem(), versions))
			fs := vfs.NewMem()
			m, told := failing(t, testConfig(fs))
			apply(t, m, configuration(1, "a"))
			require.ErrorIs(t, install(m, meta, b), errUnknownVersion)
			require.ErrorIs(t, m.Err(), errUnknownVersion)
			requireLatched(t, m, told)
			require.EqualValues(t, 1, m.AppliedIndex())
			require.Len(t, listFiles(t, fs), 1, "nothing is left of it")
			require.NoError(t, m.Close())
			mustOpen(t, testConfig(fs))
		})
	}
}
