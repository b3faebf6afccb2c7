package raftlog

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

func TestJournalOnAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("SKIP: no file system can be mounted here: %v", err)
	}
	defer func() { require.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH)) }()
	s := testStore(t, dir)
	s.MayJournal = func() bool { return true }
	require.NoError(t, errors.Join(s.SetUint64([]byte("CurrentTerm"), 2), s.StoreLog(journalEntry(1)), s.StoreLog(journalEntry(2))))
	filler := filepath.Join(dir, "filler")
	require.ErrorIs(t, os.WriteFile(filler, make([]byte, 4<<20), 0o600), syscall.ENOSPC)

	last := uint64(2)
	var err error
	for err == nil {
		if err = s.StoreLog(journalEntry(last + 1)); err == nil {
			last++
		}
	}
	require.ErrorIs(t, err, halt.ErrDiskFull)
	require.Greater(t, last, uint64(200), "the journal has its space")
	require.NoError(t, s.Close())

	s = testStore(t, dir)
	s.MayJournal = func() bool { return true }
	require.NoError(t, s.GetLog(last, &raft.Log{}))
	require.ErrorIs(t, s.StoreLog(journalEntry(last+1)), halt.ErrDiskFull)
	require.NoError(t, os.Remove(filler))
	require.NoError(t, errors.Join(s.StoreLog(journalEntry(last+1)), s.StoreLog(journalEntry(last+2))))
	requireLast(t, killed(t, dir), last+2)
	require.NoError(t, errors.Join(s.Verify(t.Context(), 0, last+2), s.Close()))
}
