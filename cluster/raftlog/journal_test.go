package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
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

const page = 4096

// damagedCopy returns a copy of the folder of a running store, with a changed journal.
func damagedCopy(t *testing.T, dir string, change func(b []byte) []byte) string {
	t.Helper()
	dir = killed(t, dir)
	path := filepath.Join(dir, JournalName)
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, change(b), 0o600))
	return dir
}

// No damage may shorten the log silently, not even damage to its last entry. A recovery keeps the entries before it.
func TestDamageIsNoTornTail(t *testing.T) {
	_, dir := journaled(t, 4)
	unused := appendSectors(nil, label{first: 8, count: 8}, nil)
	for name, c := range map[string]struct {
		change func(b []byte) []byte
		kept   uint64
	}{
		"a bit":              {func(b []byte) []byte { b[2*page+600] ^= 4; return b }, 3},
		"an earlier bit":     {func(b []byte) []byte { b[page+600] ^= 4; return b }, 2},
		"the first bit":      {func(b []byte) []byte { b[0] ^= 4; return b }, 1},
		"zeros":              {func(b []byte) []byte { clear(b[2*page : 3*page]); return b }, 3},
		"a misplaced sector": {func(b []byte) []byte { copy(b[2*page:], b[9*page:9*page+512]); return b }, 3},
		"a lost write":       {func(b []byte) []byte { copy(b[page:], unused); return b }, 2},
		"cut":                {func(b []byte) []byte { return b[:2*page] }, 3},
		"empty":              {func([]byte) []byte { return nil }, 1},
	} {
		folder := damagedCopy(t, dir, c.change)
		_, err := Open(pinned.Unchecked(folder), noMetric)
		require.ErrorIs(t, err, halt.ErrLogDamaged, name)
		require.ErrorContains(t, err, JournalName, name)
		require.NotContains(t, err.Error(), FileName, "an operator would move it aside")
		s, err := OpenRemains(pinned.Unchecked(folder), noMetric)
		require.NoError(t, err, name)
		require.NoError(t, errors.Join(s.EndJournal(), s.Close()))
		requireLast(t, folder, c.kept)
	}
}

// Every bit of the last record counts, also in its label, and also if older records surround it.
func TestEveryBitOfTheLastRecord(t *testing.T) {
	b := filledJournal(label{3, 0, 1}, label{3, 8, 1}, label{2, 16, 1})
	for bit := page * 8; bit < (page+sectorBytes)*8; bit += 1 + bit%page/200*20 {
		b[bit/8] ^= 1 << (bit % 8)
		require.Error(t, parseJournal(b).lost, "bit %d", bit)
		b[bit/8] ^= 1 << (bit % 8)
	}
	b[2*page+100] ^= 1
	require.NoError(t, parseJournal(b).lost, "the record of an earlier pass")
}

// filledJournal returns a journal with some empty records.
func filledJournal(records ...label) (b []byte) {
	for first := 0; first < journalSectors; first += pageSectors {
		b = appendSectors(b, label{first: first, count: pageSectors}, nil)
	}
	for _, l := range records {
		copy(b[l.first*sectorBytes:], appendSectors(nil, l, nil))
	}
	return b
}

func TestDamageBeyondTheLastRecordIsHarmless(t *testing.T) {
	_, dir := journaled(t, 4)
	for name, change := range map[string]func(b []byte) []byte{
		"the last sector":         func(b []byte) []byte { b[len(b)-1] ^= 1; return b },
		"the first unused sector": func(b []byte) []byte { b[3*page+100] ^= 0xff; return b },
		"between two records":     func(b []byte) []byte { b[page-1] ^= 1; return b },
		"zeros":                   func(b []byte) []byte { clear(b[4*page:]); return b },
		"cut":                     func(b []byte) []byte { return b[:4*page+1] },
		"extended":                func(b []byte) []byte { return append(b, 1) },
	} {
		folder := damagedCopy(t, dir, change)
		s, err := Open(pinned.Unchecked(folder), noMetric)
		require.NoError(t, err, name)
		s.MayJournal = func() bool { return true }
		require.NoError(t, s.StoreLog(journalEntry(5)))
		after := killed(t, folder)
		require.NoError(t, s.Close())
		requireLast(t, after, 5)
	}
}

func TestALostJournalIsNoticed(t *testing.T) {
	_, dir := journaled(t, 4)
	dir = killed(t, dir)
	require.NoError(t, os.Remove(filepath.Join(dir, JournalName)))
	s, err := OpenRemains(pinned.Unchecked(dir), noMetric)
	require.NoError(t, err)
	require.NoError(t, s.Close())
	_, err = Open(pinned.Unchecked(dir), noMetric)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete, "a look at the remains changes nothing")
	_, err = OpenStopped(dir)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete)

	s, err = OpenRemains(pinned.Unchecked(dir), noMetric)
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
	_, err := Open(pinned.Unchecked(older), noMetric)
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

// bbolt shows a transaction whose last sync has failed, and Raft believes that it has stored nothing.
func TestAFailedWriteStopsTheNode(t *testing.T) {
	for _, last := range []uint64{1, 4} { // without and with entries in the journal
		for _, c := range []struct {
			cause         error
			stored, fatal bool
		}{{syscall.ENOSPC, false, false}, {syscall.EIO, false, true}, {syscall.ENOSPC, true, true}, {syscall.EIO, true, true}} {
			s, _ := journaled(t, last)
			s.storeLogs = func(logs []*raft.Log) error {
				if c.stored {
					require.NoError(t, s.bolt.StoreLogs(logs))
				}
				return c.cause
			}
			err := s.StoreLog(&raft.Log{Index: last + 1, Data: make([]byte, largestRecord)})
			require.ErrorIs(t, err, c.cause)
			require.Equal(t, c.fatal, errors.Is(err, ErrMustRestart), "%+v after entry %d", c, last)
			s.storeLogs = s.bolt.StoreLogs
		}
	}
}

func TestAFailedSyncOfTheJournalStopsTheNode(t *testing.T) {
	s, dir := journaled(t, 3)
	s.sync = func(*os.File) error { return syscall.EIO }
	err := s.StoreLog(journalEntry(4))
	require.ErrorIs(t, err, ErrMustRestart)
	require.ErrorContains(t, err, JournalName)
	s = testStore(t, killed(t, dir))
	require.NoError(t, errors.Join(s.GetLog(3, &raft.Log{}), s.Close()))
}

// No entry is acknowledged that is only in a deleted file. The stop saves the entries of a deleted journal.
func TestADeletedFileStopsTheNode(t *testing.T) {
	for _, name := range []string{FileName, JournalName} {
		s, dir := journaled(t, 3)
		require.NoError(t, os.Remove(filepath.Join(dir, name)))
		err := s.StoreLog(journalEntry(4))
		require.ErrorIs(t, err, ErrMustRestart, name)
		require.ErrorContains(t, err, name)
		if name == JournalName {
			require.NoError(t, s.Close())
			requireLast(t, dir, 4)
		}
	}
}

func TestAJournalBegunInAdvance(t *testing.T) {
	s, _ := journaled(t, 1)
	s.BeginJournal()
	syncs := 0
	s.BeforeSync = func() { syncs++ }
	require.NoError(t, s.StoreLog(journalEntry(2)))
	require.Equal(t, 1, syncs)
}

func TestAFullJournalGivesWayToBolt(t *testing.T) {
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
	_, err := openStore(pinned.Unchecked(killed(t, dir)), openBolt, func(s *Store) error {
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

// An operator has replaced the folder of a running node with a copy. The store must leave the copy's journal alone.
func TestAReplacedFolderIsLeftAlone(t *testing.T) {
	_, source := journaled(t, 5)
	for _, last := range []uint64{1, 3} { // before and after the store has begun its own journal
		s, dir := journaled(t, last)
		require.NoError(t, os.Rename(dir, filepath.Join(t.TempDir(), "aside")))
		require.NoError(t, os.Rename(killed(t, source), dir))
		require.ErrorIs(t, s.StoreLog(journalEntry(last+1)), ErrMustRestart)
		require.NoError(t, s.Close())
		requireLast(t, dir, 5)
	}
}
