package fsm

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

func TestWhenACompactionIsDue(t *testing.T) {
	const never = 0
	for name, c := range map[string]struct {
		runs           int
		reads, entries uint64 // per interval
		due            int    // interval
	}{
		"a load without reads":   {runs: 18, entries: 500, due: never},
		"a load with many reads": {runs: 18, entries: 500, reads: 40_000, due: 6},
		"a load with few reads":  {runs: 18, entries: 500, reads: 400, due: never},
		"idle after a load":      {runs: 18, entries: 1, due: 6},
		"idle with two runs":     {runs: 2, due: never},
		"no runs":                {reads: 1_000_000, due: never},
	} {
		var plan compactionPlan
		load, due := storeLoad{runs: c.runs, runBytes: int64(c.runs) << 24, bytes: 500 << 20}, never
		for i := 1; i <= 100 && due == never; i++ {
			load.reads, load.applied = load.reads+c.reads, load.applied+c.entries
			if plan.isDue(load) {
				due = i
			}
		}
		require.Equal(t, c.due, due, name)
	}
}

// withRuns returns a member of two whose level 0 has 12 runs of 1 MiB.
func withRuns(t *testing.T, name string, fs vfs.FS) *Machine {
	t.Helper()
	m := mustOpen(t, Config{Dir: "state", Node: name, extra: testConfig(nil).extra}.On(fs))
	apply(t, m, configuration(1, "a@1", "b@1"))
	value := make([]byte, 1<<20)
	for i := range uint64(12) {
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(value)
		require.NoError(t, m.stores.live.db.Set(scriptKey(fmt.Sprint("large", i)), value, pebble.NoSync))
		apply(t, m, entry(t, i+2, script(t, fmt.Sprint("put k ", i))))
		require.NoError(t, m.stores.live.db.Flush())
	}
	return m
}

func TestIdleMembersCompactInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var members []*Machine
		for _, name := range []string{"a", "b"} {
			m := withRuns(t, name, vfs.NewMem())
			defer func() { require.NoError(t, m.Close()) }()
			members = append(members, m)
		}
		runs := func(m *Machine) int { return m.stores.live.backlog().Runs }
		require.Equal(t, 12, runs(members[0]))
		for began := time.Now(); runs(members[0]) > 0; time.Sleep(100 * time.Millisecond) {
			require.Less(t, time.Since(began), time.Minute)
		}
		require.Equal(t, 12, runs(members[1]), "b waits for a")
		time.Sleep(time.Minute)
		require.Zero(t, runs(members[1]))
		require.Equal(t, "11", get(t, members[1], "k"))
	})
}

func TestCloseAbandonsACompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		mem, writing := vfs.NewMem(), make(chan struct{}, 1000)
		m := withRuns(t, "a", errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if slow.Load() && op.Kind == errorfs.OpFileWrite && strings.HasSuffix(op.Path, ".sst") {
				writing <- struct{}{}
				time.Sleep(time.Second)
			}
			return nil
		})))
		slow.Store(true)
		<-writing
		require.NoError(t, m.Close())
		require.NoError(t, m.Err())
		again := mustOpen(t, Config{Dir: "state"}.On(mem))
		require.Equal(t, 12, again.stores.live.backlog().Runs)
		require.Equal(t, "11", get(t, again, "k"))
	})
}

// Pebble repeats a failed compaction of its own before it starts one that the machine has asked for.
func TestAbandoningLetsPebblesOwnCompactionEnd(t *testing.T) {
	m := withRuns(t, "a", vfs.NewMem())
	s := m.stores.live
	s.throttle.Abandon(true)
	for i := range uint64(l0CompactAt / 2) {
		apply(t, m, entry(t, i+14, script(t, fmt.Sprint("put k ", i))))
		require.NoError(t, s.db.Flush())
	}
	require.Eventually(t, func() bool { return s.backlog().Runs < l0CompactAt/2 }, time.Minute, 10*time.Millisecond)
	require.NoError(t, m.Close())
}

func TestScansOfCommandsPayForACompaction(t *testing.T) {
	m := withRuns(t, "a", vfs.NewMem())
	defer func() { require.NoError(t, m.Close()) }()
	before := m.storeLoad(m.stores.live).reads
	apply(t, m, entry(t, 14, script(t, "append new 1")))
	require.Equal(t, before, m.storeLoad(m.stores.live).reads, "a lookup passes most runs by their filters")
	apply(t, m, entry(t, 15, script(t, "sum k l total")))
	require.Equal(t, before+1, m.storeLoad(m.stores.live).reads)
}
