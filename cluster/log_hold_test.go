package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
)

func TestFollowersLearnTheLeadersHold(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	holds := map[string]uint64{"a": 2, "b": 3, "c": 4}
	for name, from := range holds {
		f.nodes[name].HoldLog(from)
	}
	for i := range 2 {
		eventually(t, func() bool {
			from, term := f.nodes[f.followers()[i]].LeaderHold()
			return term > 0 && from == holds[f.leader()]
		}, "a follower does not know the hold")
	}
}

// The hold ends while the node still accepts writes, also if the check for those is disabled.
func TestLowSpaceEndsAHold(t *testing.T) {
	t.Parallel()
	for _, minFree := range []int64{10 << 20, -1} {
		var free atomic.Uint64
		free.Store(1 << 30)
		f := newFleet(t, "a")
		f.tweak = func(c *Config) {
			c.MinFreeDisk, c.SnapshotInterval = minFree, time.Hour
			c.FreeDisk = func() (health.Space, error) { return health.Space{Free: free.Load(), Size: 2 << 30}, nil }
		}
		f.startAll()
		n := f.nodes[f.leader()]
		for range 10 {
			f.add("a", "x")
		}
		truncate := func(high uint64) (first uint64) {
			require.NoError(t, n.core.Store.DeleteRange(1, high))
			first, err := n.core.Store.FirstIndex()
			require.NoError(t, err)
			return first
		}
		n.HoldLog(3)
		require.EqualValues(t, 3, truncate(5))

		free.Store(60 << 20)
		n.HoldLog(5)
		require.EqualValues(t, 5, truncate(4))
		require.Zero(t, n.watch.Own.Report().HoldWanted, "no needed entry was dropped")
		require.EqualValues(t, 8, truncate(7))
		eventually(t, func() bool { return n.core.Alarms.Count(alarm.Disk) == 1 }, "no alarm")
		require.Contains(t, n.core.Alarms.All()[0].Message, "has dropped entries")
		require.Nil(t, n.watch.Refusal())

		free.Store(1 << 30)
		eventually(t, func() bool { return n.core.Alarms.Count(alarm.Disk) == 0 }, "the alarm stays")
		require.EqualValues(t, 8, truncate(9))
	}
}
