package raftlog

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

func testStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(pinned.Unchecked(dir), prometheus.NewHistogram(prometheus.HistogramOpts{Name: "x"}))
	require.NoError(t, err)
	return s
}

func TestEntriesFor(t *testing.T) {
	require.EqualValues(t, 8192, EntriesFor(512<<20, 0))
	require.EqualValues(t, 262144, EntriesFor(512<<20, 1024))
	require.EqualValues(t, 1<<20, EntriesFor(512<<20, 100))
	require.EqualValues(t, 128, EntriesFor(512<<20, 2<<20))
	require.EqualValues(t, 16, EntriesFor(1, 2<<20))
}

func TestLogStoreMeasures(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer func() { require.NoError(t, s.Close()) }()
	for i := range 1500 {
		require.NoError(t, s.StoreLog(&raft.Log{Index: uint64(i + 1), Data: make([]byte, 936)}))
	}
	require.InDelta(t, 1000, s.MeanEntry(), 10)
	require.Zero(t, s.Stuck())
	term, err := s.Term()
	require.NoError(t, err)
	require.Zero(t, term)
}

// A write that finds the disk full is repeated once DiskFull has made room.
func TestRoomIsMadeForALog(t *testing.T) {
	s, full := testStore(t, t.TempDir()), true
	defer func() { require.NoError(t, s.Close()) }()
	write := func() error {
		if full {
			return syscall.ENOSPC
		}
		return nil
	}
	require.ErrorIs(t, s.accessBolt(write), halt.ErrDiskFull)
	s.DiskFull = func() {}
	require.ErrorIs(t, s.accessBolt(write), halt.ErrDiskFull)
	s.DiskFull = func() { full = false }
	require.NoError(t, s.accessBolt(write))
}

// A write is stuck for as long as the process has waited for it, not for as long as the process was paused.
func TestPauseIsNoStuckWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, goOn := testStore(t, t.TempDir()), make(chan struct{})
		s.RefuseAppend = func() error { <-goOn; return nil }
		written := make(chan error, 1)
		go func() { written <- s.StoreLog(&raft.Log{Index: 1}) }()
		synctest.Wait()
		for range 5 {
			time.Sleep(time.Second)
			s.Stuck()
		}
		require.Equal(t, 5*time.Second, s.Stuck())
		time.Sleep(time.Hour) // the process is paused, so no check runs
		require.Equal(t, 5*time.Second+maxStuckStep, s.Stuck())
		time.Sleep(time.Second)
		require.Equal(t, 6*time.Second+maxStuckStep, s.Stuck())
		close(goOn)
		require.NoError(t, <-written)
		require.Zero(t, s.Stuck())
		require.NoError(t, s.Close())
	})
}

// Entries that are held stay when Raft cuts the log at its beginning, unless the disk lacks space.
func TestHeldEntriesStay(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer func() { require.NoError(t, s.Close()) }()
	for i := range uint64(20) {
		require.NoError(t, s.StoreLog(&raft.Log{Index: i + 1, Term: 1}))
	}
	first := func() uint64 {
		index, err := s.FirstIndex()
		require.NoError(t, err)
		return index
	}
	s.Hold(5)
	require.NoError(t, s.DeleteRange(1, 8))
	require.EqualValues(t, 5, first())
	require.NoError(t, s.DeleteRange(5, 9))
	require.EqualValues(t, 5, first())
	var read []uint64
	require.NoError(t, s.Read(5, 20, func(l *raft.Log) bool { read = append(read, l.Index); return l.Index < 7 }))
	require.Equal(t, []uint64{5, 6, 7}, read)
	require.ErrorIs(t, s.Read(4, 20, func(*raft.Log) bool { return true }), raft.ErrLogNotFound)
	s.MayHold = func() bool { return false }
	require.NoError(t, s.DeleteRange(5, 9))
	require.EqualValues(t, 10, first())
	s.MayHold = nil
	s.Hold(12)
	require.NoError(t, s.DeleteRange(15, 20), "a tail that a leader replaces")
	last, err := s.LastIndex()
	require.NoError(t, err)
	require.EqualValues(t, 14, last)
}

// An append waits for at most one step of a truncation, and the log never has a new gap.
func TestBeginningIsDeletedInSteps(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer func() { require.NoError(t, s.Close()) }()
	const afterGap = 1 << 40
	for _, from := range []uint64{1, afterGap} {
		var logs []*raft.Log
		for i := range uint64(2 * deleteStep) {
			logs = append(logs, &raft.Log{Index: from + i, Term: 1})
		}
		require.NoError(t, s.StoreLogs(logs))
	}
	var firsts []uint64
	noteFirst := func() {
		first, err := s.FirstIndex()
		require.NoError(t, err)
		firsts = append(firsts, first)
	}
	s.BeforeSync = noteFirst
	require.NoError(t, s.DeleteRange(1, afterGap+deleteStep))
	s.BeforeSync = nil
	noteFirst()
	require.Equal(t, []uint64{1, 1 + deleteStep, afterGap, afterGap + deleteStep, afterGap + deleteStep + 1}, slices.Compact(firsts))
}

// TestSealOnReceipt refuses an entry that was damaged on its way and seals one of an earlier version.
// Entries that an earlier version has stored stay readable.
func TestSealOnReceipt(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer s.Close()
	old := &raft.Log{Index: 1, Term: 1, Data: []byte("stored by an earlier version")}
	require.NoError(t, s.bolt.StoreLogs([]*raft.Log{old}))
	var l raft.Log
	require.NoError(t, s.GetLog(1, &l))
	require.Equal(t, old.Data, l.Data)

	require.NoError(t, s.StoreLogs([]*raft.Log{{Index: 2, Term: 1, Data: []byte("sent by an earlier version")}}))
	require.NoError(t, s.GetLog(2, &l))
	require.True(t, hasChecksum(&l))
	for what, damage := range map[string]func(*raft.Log){
		"index": func(l *raft.Log) { l.Index++ },
		"term":  func(l *raft.Log) { l.Term-- },
		"type":  func(l *raft.Log) { l.Type = raft.LogBarrier },
		"data":  func(l *raft.Log) { l.Data = []byte("sent by an earlier versioN") },
	} {
		damaged := l
		damage(&damaged)
		require.ErrorContains(t, s.StoreLogs([]*raft.Log{&damaged}), "does not match its checksum", what)
	}
	require.NoError(t, s.StoreLogs([]*raft.Log{{Index: 3, Extensions: []byte{checksumVersion + 1, 0}}}), "of a later version")
	require.NoError(t, s.GetLog(3, &l))
}

// TestDamageWhileRaftRuns fails the node and ends the goroutine of Raft that reads a damaged entry,
// which would panic.
func TestDamageWhileRaftRuns(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer s.Close()
	l := &raft.Log{Index: 7, Term: 1, Data: []byte("x")}
	l.Extensions = Checksum(l)
	l.Data = []byte("y")
	require.NoError(t, s.bolt.StoreLogs([]*raft.Log{l}))
	failed := make(chan error, 1)
	ended, returned := make(chan struct{}), false
	go func() {
		defer close(ended)
		_ = RaftStore{s, func(err error) { failed <- err }}.GetLog(7, &raft.Log{})
		returned = true
	}()
	<-ended
	require.False(t, returned)
	require.ErrorIs(t, <-failed, halt.ErrLogDamaged)
	require.ErrorIs(t, s.Verify(context.Background(), 0, 100), halt.ErrLogDamaged)
	require.NoError(t, s.Verify(context.Background(), 8, 100))
}

// TestNumbersOfRaftAreVerified changes the term of a vote in the file.
func TestNumbersOfRaftAreVerified(t *testing.T) {
	dir := t.TempDir()
	s := testStore(t, dir)
	require.NoError(t, s.Set([]byte("LastVoteTerm"), []byte{0, 0, 0, 0, 0, 0, 0, 5}))
	require.NoError(t, s.CheckNumbers(), "stored by an earlier version")
	require.NoError(t, s.SetUint64([]byte("LastVoteTerm"), 6))
	term, err := s.GetUint64([]byte("LastVoteTerm"))
	require.NoError(t, err)
	require.EqualValues(t, 6, term)
	earlier, err := s.bolt.GetUint64([]byte("LastVoteTerm"))
	require.NoError(t, err)
	require.EqualValues(t, 6, earlier)
	require.NoError(t, s.Close())

	db, err := bbolt.Open(filepath.Join(dir, FileName), 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket([]byte("conf"))
		changed := bytes.Clone(bucket.Get([]byte("LastVoteTerm")))
		changed[7]--
		return bucket.Put([]byte("LastVoteTerm"), changed)
	}))
	require.NoError(t, db.Close())
	s = testStore(t, dir)
	defer s.Close()
	require.ErrorIs(t, s.CheckNumbers(), halt.ErrLogDamaged)
}

// BenchmarkSeal makes and verifies the checksum of an entry of 256 KiB.
func BenchmarkSeal(b *testing.B) {
	l := &raft.Log{Index: 1, Term: 1, Data: make([]byte, 256<<10)}
	b.SetBytes(int64(len(l.Data)))
	for range b.N {
		l.Extensions = Checksum(l)
		if err := verifyChecksum(l); err != nil {
			b.Fatal(err)
		}
	}
}

// filledStore returns a store with entries and the numbers of Raft.
func filledStore(t *testing.T, dir string, entries int) *Store {
	t.Helper()
	s := testStore(t, dir)
	require.NoError(t, s.SetUint64([]byte("CurrentTerm"), 3))
	require.NoError(t, s.SetUint64([]byte("LastVoteTerm"), 3))
	for i := range entries {
		require.NoError(t, s.StoreLog(&raft.Log{Index: uint64(i + 1), Term: 3, Data: bytes.Repeat([]byte{byte(i)}, 300)}))
	}
	return s
}

// TestDamageBelowAnOpenStore overwrites the pages of an open store. bbolt panics at them, but every
// method of the store must return an error with its cause.
func TestDamageBelowAnOpenStore(t *testing.T) {
	for name, use := range map[string]func(s *Store) error{
		"first index": func(s *Store) error { _, err := s.FirstIndex(); return err },
		"last index":  func(s *Store) error { _, err := s.LastIndex(); return err },
		"entry":       func(s *Store) error { return s.GetLog(7, &raft.Log{}) },
		"append":      func(s *Store) error { return s.StoreLog(&raft.Log{Index: 1000, Term: 3}) },
		"cut":         func(s *Store) error { return s.DeleteRange(1, 50) },
		"get":         func(s *Store) error { _, err := s.Get([]byte("LastVoteCand")); return err },
		"set":         func(s *Store) error { return s.Set([]byte("LastVoteCand"), []byte("a")) },
		"term":        func(s *Store) error { _, err := s.Term(); return err },
		"numbers":     func(s *Store) error { return s.CheckNumbers() },
		"verify":      func(s *Store) error { return s.Verify(context.Background(), 0, 1000) },
		"skip":        func(s *Store) error { _, _, err := s.readSkippable(7); return err },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := filledStore(t, dir, 200)
			defer s.Close() //nolint:errcheck // it is damaged
			path := filepath.Join(dir, FileName)
			info, err := os.Stat(path)
			require.NoError(t, err)
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			require.NoError(t, err)
			begin := int64(2 * os.Getpagesize())
			_, err = f.WriteAt(bytes.Repeat([]byte("garbage!"), int(info.Size()-begin)/8), begin)
			require.NoError(t, err)
			require.NoError(t, f.Close())

			err = use(s)
			require.ErrorIs(t, err, halt.ErrLogDamaged)
			require.ErrorContains(t, err, FileName)
		})
	}
}

// TestCauseOfFailedBootstrap finds a full disk in the error of a bootstrap, where Raft drops it.
func TestCauseOfFailedBootstrap(t *testing.T) {
	s := &BootstrapStore{Store: testStore(t, t.TempDir())}
	defer s.Close() //nolint:errcheck // of a test
	s.RefuseAppend = func() error { return halt.ErrDiskFull }
	_, trans := raft.NewInmemTransport("a")
	conf := raft.DefaultConfig()
	conf.LocalID = "a"
	servers := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}
	err := raft.BootstrapCluster(conf, s, s, raft.NewInmemSnapshotStore(), trans, servers)
	require.Error(t, err)
	require.NotErrorIs(t, err, halt.ErrDiskFull)
	require.ErrorIs(t, s.err, halt.ErrDiskFull)
}

// TestEveryChangedByteOfTheLog changes one byte in many places of the file. The store is refused as
// damaged, or nothing in it differs.
func TestEveryChangedByteOfTheLog(t *testing.T) {
	const entries = 30
	dir := t.TempDir()
	require.NoError(t, filledStore(t, dir, entries).Close())
	whole, err := os.ReadFile(filepath.Join(dir, FileName))
	require.NoError(t, err)
	step, refused := 211, 0
	for at := 0; at < len(whole); at += step {
		dir := t.TempDir()
		b := bytes.Clone(whole)
		b[at] ^= 0x5a
		require.NoError(t, os.WriteFile(filepath.Join(dir, FileName), b, 0o600))
		if err := readWhole(t, dir, entries); err != nil {
			require.ErrorIs(t, err, halt.ErrLogDamaged, "byte %d", at)
			refused++
		}
	}
	require.Greater(t, refused, entries*300/step, "%d of %d", refused, len(whole)/step)
}

// readWhole reads what filledStore has stored, as a start of a node does, and wants it unchanged.
func readWhole(t *testing.T, dir string, entries int) error {
	t.Helper()
	s, err := Open(pinned.Unchecked(dir), nil)
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // it may be damaged
	if err := s.CheckNumbers(); err != nil {
		return err
	}
	if err := s.Verify(context.Background(), 0, 1000); err != nil {
		return err
	}
	term, err := s.Term()
	require.NoError(t, err)
	require.EqualValues(t, 3, term)
	last, err := s.LastIndex()
	require.NoError(t, err)
	require.EqualValues(t, entries, last)
	for i := range entries {
		var l raft.Log
		require.NoError(t, s.GetLog(uint64(i+1), &l))
		require.Equal(t, bytes.Repeat([]byte{byte(i)}, 300), l.Data)
	}
	return nil
}

// A vote takes two transactions. A crash before either must not give it to the candidate of the vote before.
func TestHalfAVoteIsForNoCandidate(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer func() { require.NoError(t, s.Close()) }()
	votes := ForRaft(s, func(err error) { t.Error(err) })
	vote := func(term uint64, candidate string) {
		require.NoError(t, votes.SetUint64([]byte("LastVoteTerm"), term))
		require.NoError(t, votes.Set([]byte("LastVoteCand"), []byte(candidate)))
	}
	var onDisk []string
	look := func() {
		term, err := s.GetUint64([]byte("LastVoteTerm"))
		require.NoError(t, err)
		candidate, err := s.Get([]byte("LastVoteCand"))
		require.NoError(t, err)
		onDisk = append(onDisk, fmt.Sprint(term, " ", string(candidate)))
	}
	vote(6, "a")
	s.BeforeSync = look
	vote(7, "b")
	look()
	require.Equal(t, []string{"6 a", "6 b", "7 b"}, slices.Compact(onDisk))
}
