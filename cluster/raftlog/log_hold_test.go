package raftlog

import (
	"math/rand/v2"
	"os"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// Many small entries and then a few large ones have a mean size that overstates the log a hundredfold.
func TestHoldCountsRealBytes(t *testing.T) {
	for name, hold := range map[string]func(*Store){
		"archive": func(s *Store) { s.Hold(5) },
		"member":  func(s *Store) { s.Needed = func() uint64 { return 5 } },
	} {
		s := testStore(t, t.TempDir())
		var logs []*raft.Log
		for i := range uint64(20_000) {
			logs = append(logs, &raft.Log{Index: i + 1, Term: 1})
		}
		for _, l := range logs[len(logs)-8:] {
			l.Data = make([]byte, 1<<20)
		}
		require.NoError(t, s.StoreLogs(logs))
		hold(s)
		require.NoError(t, s.DeleteRange(1, 100))
		first, err := s.FirstIndex()
		require.NoError(t, err)
		require.EqualValues(t, 5, first, name)
		require.NoError(t, s.Close())
	}
}

func TestSizesSurviveACrash(t *testing.T) {
	dir, crashed := t.TempDir(), t.TempDir()
	s := testStore(t, dir)
	s.MayJournal = func() bool { return true }
	for i := range uint64(40) {
		require.NoError(t, s.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: make([]byte, 40<<10)}))
	}
	require.NoError(t, os.CopyFS(crashed, os.DirFS(dir)))
	require.NoError(t, s.Close())

	s = testStore(t, crashed)
	defer func() { require.NoError(t, s.Close()) }()
	require.NotEmpty(t, s.tail, "the journal has no entries")
	require.EqualValues(t, 30, s.EntriesToKeep(2*30*40<<10))
	s.sizes.add(41, heldBytes-30*40<<10)
	s.Hold(2)
	require.EqualValues(t, 10, s.lastRemovable(35))
}

// A hold keeps its limit and hardly more, with any mix of sizes, and while leaders replace the end of the log.
func TestHoldIsBounded(t *testing.T) {
	const largest = 2 << 20
	random := rand.New(rand.NewPCG(1, 2))
	var s Store
	s.Hold(1)
	var sizes []int // of the entries from index 1 on
	for range 100 {
		sizes = sizes[:max(0, len(sizes)-random.IntN(20))]
		most := []int{100, 20 << 10, largest}[random.IntN(3)]
		for range 50 + random.IntN(200) {
			sizes = append(sizes, 1+random.IntN(most))
			s.sizes.add(uint64(len(sizes)), sizes[len(sizes)-1])
		}
		s.EntriesToKeep(64 << 20)
		removed, kept := s.lastRemovable(uint64(len(sizes)-1)), 0
		for _, size := range sizes[removed:] {
			kept += size
		}
		require.LessOrEqual(t, kept, heldBytes+largest+sizeStep)
		if removed > 0 {
			require.Greater(t, kept, heldBytes-largest)
		}
	}
}
