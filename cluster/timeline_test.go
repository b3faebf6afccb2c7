package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// backup copies the folder of a node that is stopped.
func (f *fleet) backup(name string) string {
	f.t.Helper()
	dir := filepath.Join(f.t.TempDir(), name)
	require.NoError(f.t, os.CopyFS(dir, os.DirFS(f.dirs[name])))
	return dir
}

// lose makes a cluster of three forget acknowledged writes, which only one node, now stopped, still
// has: another is put back to an older copy of its folder while the third had missed them. It
// returns the one that has them. The other two continue in a later term.
func (f *fleet) lose(writes int) (keeper string) {
	f.t.Helper()
	f.startAll()
	f.voters(3)
	keeper = f.leader()
	victim, third := f.followers()[0], f.followers()[1]
	f.add(keeper, "before")
	f.stop(third)
	f.stop(victim)
	older := f.backup(victim)
	f.start(victim)
	f.ready(victim)
	for range writes {
		f.add(keeper, "lost")
	}
	f.stop(victim)
	f.stop(keeper)
	f.dirs[victim] = older

	// Unless the other two continue in a later term, the keeper can win an election, and they stop instead of it.
	// A real node compares histories first, but memMachine reports none, so that the checks of the log are tested.
	term := max(storedTerm(f.t, f.dirs[keeper]), storedTerm(f.t, f.dirs[third]))
	s := openStore(f.t, f.dirs[third])
	require.NoError(f.t, s.SetUint64([]byte("CurrentTerm"), term))
	require.NoError(f.t, s.Close())

	for _, name := range []string{victim, third} {
		f.start(name)
	}
	for _, name := range []string{victim, third} {
		f.ready(name)
		f.add(name, "after")
	}
	return keeper
}

func storedTerm(t testing.TB, dir string) uint64 {
	t.Helper()
	s := openStore(t, dir)
	term, err := s.Term()
	require.NoError(t, err)
	require.NoError(t, s.Close())
	return term
}

// If the leader asks a node to drop entries that the node knows to be committed, the node stops
// with that reason and keeps its log.
func TestCommittedEntriesAreNotDropped(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b", "c")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		keeper := f.lose(30)
		before := lastIndex(t, f.dirs[keeper])
		f.start(keeper)
		require.ErrorIs(t, failure(t, f.nodes[keeper]), halt.ErrDiverged)
		f.stop(keeper)
		require.Equal(t, before, lastIndex(t, f.dirs[keeper]))
		leader := f.nodes[f.leader()]
		f.add(f.followers()[0], "after") // the others continue

		// Again, with the same result.
		f.start(keeper)
		require.ErrorIs(t, failure(t, f.nodes[keeper]), halt.ErrDiverged)
		f.stop(keeper)
		require.Equal(t, before, lastIndex(t, f.dirs[keeper]))

		f.wipe(keeper)
		f.start(keeper)
		f.ready(keeper)
		f.voters(3)
		require.Zero(t, leader.core.Alarms.Count(alarm.Replication))
	})
}

// A node that stops because the cluster has lost what it has is an alarm at the others.
func TestDivergedMemberIsAnAlarm(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b", "c")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		keeper := f.lose(5)
		alarms := func() int { return f.nodes[f.leader()].core.Alarms.Count(alarm.Diverged) }

		f.start(keeper)
		require.ErrorIs(t, failure(t, f.nodes[keeper]), halt.ErrDiverged)
		f.close(f.nodes[keeper])
		eventually(t, func() bool { return alarms() == 1 }, "no alarm")

		f.wipe(keeper)
		f.start(keeper)
		f.ready(keeper)
		f.voters(3)
		eventually(t, func() bool { return alarms() == 0 }, "the alarm stays")
	})
}

// Raft cannot tell the entries of two leaders of one term apart, so a starting node compares their checksums.
func TestOtherEntryOfTheSameTermIsRefused(t *testing.T) {
	t.Parallel()
	for name, tail := range map[string]uint64{"a shorter log": 1, "a longer log": 20} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(t *testing.T) {
				f := newFleet(t, "a", "b", "c")
				f.wide = &wideNetwork{roundTrip: time.Millisecond}
				f.startAll()
				f.voters(3)
				leader, odd := f.leader(), f.followers()[0]

				f.stop(odd)
				appendTail(t, f.dirs[odd], tail)
				for range 5 {
					f.add(leader, "x")
				}

				err := failure(t, f.start(odd))
				require.ErrorIs(t, err, halt.ErrDiverged)
				require.ErrorContains(t, err, "different entries of one term")
			})
		})
	}
}

func lastIndex(t *testing.T, dir string) uint64 {
	t.Helper()
	s := openStore(t, dir)
	last, err := s.LastIndex()
	require.NoError(t, err)
	require.NoError(t, s.Close())
	return last
}

// appendTail puts entries that no other node has behind the log of a stopped node.
func appendTail(t *testing.T, dir string, entries uint64) {
	t.Helper()
	s := openStore(t, dir)
	last, err := s.LastIndex()
	require.NoError(t, err)
	term, err := s.Term()
	require.NoError(t, err)
	for i := uint64(1); i <= entries; i++ {
		require.NoError(t, s.StoreLog(&raft.Log{Index: last + i, Term: term, Type: raft.LogNoop}))
	}
	require.NoError(t, s.Close())
}

// Entries that were never committed are dropped as usual.
func TestUncommittedEntriesAreDropped(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	f.add("a", "x")
	old := f.leader()
	for _, name := range f.names {
		if name != old {
			f.stop(name)
		}
	}
	f.stop(old)
	appendTail(t, f.dirs[old], 5)
	for _, name := range f.names {
		if name != old {
			f.start(name)
		}
	}
	for _, name := range f.names {
		if name != old {
			f.ready(name)
			f.add(name, "x")
		}
	}
	f.start(old)
	f.ready(old)
	f.counted(old, "x", 3)
}

// A log that was put back alone is refused: the rest of the folder knows better.
func TestOlderLogIsRefused(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	f.startAll()
	f.stop("a")
	older := f.backup("a")
	f.start("a")
	f.ready("a")
	f.add("a", "x")
	f.stop("a")
	b, err := os.ReadFile(filepath.Join(older, raftlog.FileName))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(f.dirs["a"], raftlog.FileName), b, 0o600))
	f.start("a")
	require.ErrorIs(t, failure(t, f.nodes["a"]), halt.ErrRolledBack)
}

func TestDamagedMemoryIsRefused(t *testing.T) {
	for _, content := range []string{"", "{", "null", "{}", `{"version": 99}`, `{"version":1,"commit":{"term":1,"index":9},"crc32c":"00000000"}` + "\n"} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, nodefile.MemoryName), []byte(content), 0o600))
		_, err := nodefile.LoadMemory(pinned.Unchecked(dir), false)
		require.ErrorIs(t, err, halt.ErrFolderIncomplete, content)
	}
}
