package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// run is a run of a node, without its timer: the test says when a batch takes long.
func run(t *testing.T, fs vfs.FS) *suspectWatch {
	t.Helper()
	w, err := newSuspectWatch(fs, "/state")
	require.NoError(t, err)
	return w
}

func inFile(t *testing.T, fs vfs.FS) SuspectEntry {
	t.Helper()
	e, err := readSuspect(fs, "/state")
	require.NoError(t, err)
	return e
}

func newFolder(t *testing.T) vfs.FS {
	t.Helper()
	fs := vfs.NewMem()
	require.NoError(t, fs.MkdirAll("/state", 0o755))
	return fs
}

func TestQuickBatchesLeaveNoTrace(t *testing.T) {
	fs := newFolder(t)
	w := run(t, fs)
	w.Begin()
	require.Zero(t, w.Next(7, 1))
	require.Zero(t, inFile(t, fs))
	w.Done()
	w.markSlowBatch() // too late
	require.Zero(t, inFile(t, fs))
}

func TestTwoDeathsAreProof(t *testing.T) {
	fs := newFolder(t)
	w := run(t, fs)
	require.Zero(t, w.Next(7, 1))
	w.markSlowBatch()
	require.Equal(t, SuspectEntry{7, 1, 1}, inFile(t, fs))
	require.Zero(t, w.Next(8, 1))
	require.Equal(t, SuspectEntry{8, 1, 1}, inFile(t, fs), "the next entry of a batch that takes long")

	w = run(t, fs)
	require.Zero(t, w.Next(6, 1))
	w.markSlowBatch()
	require.Equal(t, SuspectEntry{8, 1, 1}, inFile(t, fs), "what comes before it was applied once")
	w.Done()
	require.Equal(t, 1, w.Next(8, 1))
	require.Equal(t, SuspectEntry{8, 1, 2}, inFile(t, fs), "at once, not when it takes long again")

	for range 2 {
		w = run(t, fs)
		require.Equal(t, suspectProof, w.Next(8, 1))
		w.Done()
		require.Equal(t, SuspectEntry{8, 1, 2}, inFile(t, fs))
	}
}

func TestOneDeathIsNoProof(t *testing.T) {
	fs := newFolder(t)
	w := run(t, fs)
	w.Next(8, 1)
	w.markSlowBatch()

	w = run(t, fs)
	require.Equal(t, 1, w.Next(8, 1))
	w.Done()
	require.Zero(t, inFile(t, fs))
	require.Zero(t, w.Next(9, 1))
	w.markSlowBatch()
	require.Equal(t, SuspectEntry{9, 1, 1}, inFile(t, fs))
}

func TestEntriesThatAreGone(t *testing.T) {
	for name, next := range map[string]SuspectEntry{"skipped": {9, 1, 0}, "replaced in another term": {8, 2, 0}} {
		t.Run(name, func(t *testing.T) {
			fs := newFolder(t)
			w := run(t, fs)
			w.Next(8, 1)
			w.markSlowBatch()

			w = run(t, fs)
			require.Zero(t, w.Next(next.Index, next.Term))
			require.Zero(t, inFile(t, fs))
		})
	}
}

func TestHalfAFile(t *testing.T) {
	fs := newFolder(t)
	f, err := fs.Create("/state/"+suspectFileName, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = f.Write([]byte("12 "))
	require.NoError(t, err)
	require.NoError(t, f.Close())
	require.Zero(t, run(t, fs).Next(12, 1))
}
