package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

var noMetric = prometheus.ObserverFunc(func(float64) {})

// journaled returns a running store whose entry 1 is in bbolt, and whose further entries are in the journal.
func journaled(t *testing.T, last uint64) (s *Store, dir string) {
	t.Helper()
	dir = t.TempDir()
	s = testStore(t, dir)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	s.MayJournal = func() bool { return true }
	require.NoError(t, s.SetUint64([]byte("CurrentTerm"), 2))
	for index := range last {
		require.NoError(t, s.StoreLog(journalEntry(index+1)))
	}
	return s, dir
}

func journalEntry(index uint64) *raft.Log {
	return &raft.Log{Index: index, Term: 2, Type: raft.LogBarrier, Data: bytes.Repeat([]byte{byte(index)}, 1200), AppendedAt: time.UnixMicro(int64(index))}
}

// killed returns a copy of the folder of a running store.
func killed(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

func requireLast(t *testing.T, dir string, want uint64) {
	t.Helper()
	s := testStore(t, dir)
	last, err := s.LastIndex()
	require.NoError(t, errors.Join(err, s.Close()))
	require.Equal(t, want, last)
}

func TestASmallAppendTakesOneSync(t *testing.T) {
	s, dir := journaled(t, 2)
	syncs := 0
	s.BeforeSync = func() { syncs++ }
	for index := range uint64(600) {
		require.NoError(t, s.StoreLog(journalEntry(index+3)))
	}
	require.Equal(t, 602, syncs, "the journal is full twice")
	require.NoError(t, s.StoreLog(&raft.Log{Index: 603, Data: make([]byte, largestRecord)}))
	require.Equal(t, 604, syncs, "a large entry goes to bbolt")
	require.NoError(t, s.StoreLog(journalEntry(604)))

	after := testStore(t, killed(t, dir))
	defer func() { require.NoError(t, after.Close()) }()
	require.NoError(t, after.Verify(t.Context(), 0, 604))
	var found raft.Log
	want := journalEntry(604)
	want.Extensions = Checksum(want)
	require.NoError(t, after.GetLog(604, &found))
	require.Equal(t, *want, found)
}

// No damage may shorten the log, not even damage to its last entry.
func TestDamageIsNoTornTail(t *testing.T) {
	_, dir := journaled(t, 4)
	good, err := os.ReadFile(filepath.Join(dir, JournalName))
	require.NoError(t, err)
	_, logs, err := parseJournal(good)
	require.NoError(t, err)
	require.Len(t, logs, 3)
	const page = 4096
	for at := 2 * page; at < 2*page+1536; at++ { // the last record
		good[at] ^= 1 << (at % 8)
		_, _, err = parseJournal(good)
		require.Error(t, err, "byte %d", at)
		good[at] ^= 1 << (at % 8)
	}
	unused := appendSectors(nil, label{first: 8, count: 8}, nil)
	for name, change := range map[string]func(b []byte) []byte{
		"a bit":              func(b []byte) []byte { b[2*page+600] ^= 4; return b },
		"zeros":              func(b []byte) []byte { clear(b[2*page : 3*page]); return b },
		"a misplaced sector": func(b []byte) []byte { copy(b[2*page:], b[9*page:9*page+512]); return b },
		"a lost write":       func(b []byte) []byte { copy(b[page:], unused); return b },
		"cut":                func(b []byte) []byte { return b[:2*page] },
		"empty":              func([]byte) []byte { return nil },
	} {
		folder := killed(t, dir)
		require.NoError(t, os.WriteFile(filepath.Join(folder, JournalName), change(slices.Clone(good)), 0o600))
		_, err := Open(folder, noMetric)
		require.ErrorIs(t, err, halt.ErrLogDamaged, name)
		require.ErrorContains(t, err, JournalName, name)
		require.NotContains(t, err.Error(), FileName, "an operator would move it aside")
		_, err = OpenRemains(folder, noMetric)
		require.ErrorIs(t, err, halt.ErrLogDamaged, name)
	}
}

func TestALostJournalIsNoticed(t *testing.T) {
	_, dir := journaled(t, 4)
	dir = killed(t, dir)
	require.NoError(t, os.Remove(filepath.Join(dir, JournalName)))
	s, err := OpenRemains(dir, noMetric)
	require.NoError(t, err)
	require.NoError(t, s.Close())
	_, err = Open(dir, noMetric)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete, "a look at the remains changes nothing")
	_, err = OpenStopped(dir)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete)

	s, err = OpenRemains(dir, noMetric)
	require.NoError(t, err)
	require.NoError(t, errors.Join(s.EndJournal(), s.Close()))
	requireLast(t, dir, 1)
}

func TestAnOlderBoltFileIsNoticed(t *testing.T) {
	s, dir := journaled(t, 4)
	older := killed(t, dir)
	require.NoError(t, s.StoreLog(&raft.Log{Index: 5, Data: make([]byte, largestRecord)}))
	require.NoError(t, s.StoreLog(journalEntry(6)))
	require.NoError(t, os.Rename(filepath.Join(killed(t, dir), JournalName), filepath.Join(older, JournalName)))
	_, err := Open(older, noMetric)
	require.ErrorIs(t, err, halt.ErrLogDamaged)
}

func TestAJournalWithoutItsBoltFileDoesNotCount(t *testing.T) {
	_, dir := journaled(t, 4)
	dir = killed(t, dir)
	path := filepath.Join(dir, FileName)
	require.NoError(t, os.Rename(path, path+".aside"))
	requireLast(t, dir, 0)
	require.NoError(t, os.Rename(path+".aside", path))
	requireLast(t, dir, 4)
}

// bbolt shows a transaction whose last sync has failed. A later cut would then miss the entries in memory.
func TestAHalfFailedMoveStopsTheNode(t *testing.T) {
	s, _ := journaled(t, 4)
	large := &raft.Log{Index: 5, Data: make([]byte, largestRecord)}
	s.storeLogs = func([]*raft.Log) error { return syscall.EIO }
	require.NotErrorIs(t, s.StoreLog(large), ErrMustRestart)
	s.storeLogs = func(logs []*raft.Log) error { return errors.Join(s.bolt.StoreLogs(logs), syscall.EIO) }
	require.ErrorIs(t, s.StoreLog(large), ErrMustRestart)
	s.storeLogs = s.bolt.StoreLogs
}

func TestAJournalBegunInAdvance(t *testing.T) {
	s, _ := journaled(t, 1)
	s.BeginJournal()
	syncs := 0
	s.BeforeSync = func() { syncs++ }
	require.NoError(t, s.StoreLog(journalEntry(2)))
	require.Equal(t, 1, syncs)
}

func TestAFailingJournalGivesWayToBolt(t *testing.T) {
	s, dir := journaled(t, 3)
	tries := 0
	s.sync = func(*os.File) error { tries++; return syscall.ENOSPC }
	require.NoError(t, errors.Join(s.StoreLog(journalEntry(4)), s.StoreLog(journalEntry(5))))
	require.Equal(t, 1, tries)
	s.journalFailed = s.journalFailed.Add(-journalPause)
	require.NoError(t, s.StoreLog(journalEntry(6)))
	require.Equal(t, 2, tries, "a new journal, which fails too")
	require.NoFileExists(t, filepath.Join(dir, JournalName))
	requireLast(t, killed(t, dir), 6)
}

// The process may have been killed between a write and its sync.
func TestAJournalIsSyncedAtTheStart(t *testing.T) {
	_, dir := journaled(t, 3)
	_, err := open(filepath.Join(killed(t, dir), FileName), openBolt, func(s *Store) error {
		s.sync = func(*os.File) error { return syscall.EIO }
		return s.takeJournal()
	})
	require.ErrorIs(t, err, syscall.EIO)
}

func TestEntriesAreReadWhileTheyMove(t *testing.T) {
	s, _ := journaled(t, 2)
	s.sync = func(*os.File) error { return nil }
	done := make(chan error, 1)
	go func() {
		var err error
		for index := uint64(3); index <= 1000 && err == nil; index++ {
			err = s.StoreLog(journalEntry(index))
		}
		done <- err
	}()
	for seen := uint64(0); len(done) == 0; {
		last, err := s.LastIndex()
		require.NoError(t, err)
		require.GreaterOrEqual(t, last, seen)
		seen = last
		require.NoError(t, errors.Join(s.GetLog(last, &raft.Log{}), s.GetLog(last-1, &raft.Log{})))
	}
	require.NoError(t, <-done)
}
