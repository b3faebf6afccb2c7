package cluster

import (
	"encoding/json"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
)

// Members tell the leader the time. It raises an alarm while clocks differ.
func TestClocksThatDiffer(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	leader, follower := f.nodes[f.leader()], f.nodes[f.followers()[0]]
	code, body := follower.watch.HandlePoll(t.Context(), nil)
	require.Equal(t, command.CodeOK, code)
	var a watch.PollMessage
	require.NoError(t, json.Unmarshal(body, &a))
	require.WithinDuration(t, time.Now(), time.UnixMicro(a.Clock), time.Minute)

	eventually(t, func() bool { // the next poll has the right time again
		now := time.Now()
		leader.watch.ReadClock(follower.core.ServerID(), now.Add(time.Hour).UnixMicro(), now)
		leader.watch.WeighClocks(t.Context())
		return leader.core.Alarms.Count(alarm.Clock) == 2
	}, "no alarm")
	eventually(t, func() bool { return leader.core.Alarms.Count(alarm.Clock) == 0 }, "the alarm does not end")
}

// stamps returns the times of all entries that a node has applied.
func (f *fleet) stamps(name string) (times []int64) {
	m := f.nodes[name].machine
	require.NoError(f.t, m.until(deadline(f.t), func() bool { times = slices.Clone(m.times); return true }))
	return times
}

// A node whose clock is a year ahead forms the cluster. After a restart it wins the election with only one other
// voter to ask, so the time is in doubt until the third one starts. No entry gets its date, not even the
// first ones of its terms.
func TestWrongClockFromTheStart(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	var onlyA atomic.Bool
	f.tweak = func(cfg *Config) {
		if cfg.NodeID == "a" {
			cfg.Now = func() time.Time { return time.Now().AddDate(1, 0, 0) }
		} else if onlyA.Load() {
			cfg.Heartbeat, cfg.Election = 10*time.Second, 10*time.Second
		}
	}
	requireRightDates := func(counted int) {
		t.Helper()
		f.ready("b")
		f.add("b", "x")
		f.counted("a", "x", counted)
		for _, stamp := range f.stamps("a") {
			require.WithinDuration(t, time.Now(), time.UnixMicro(stamp), time.Hour)
		}
	}
	for _, name := range f.names {
		f.start(name)
	}
	f.voters(3)
	requireRightDates(1)
	f.stop("c")
	requireRightDates(2) // so a has all of the log

	f.stop("b")
	f.stop("a")
	onlyA.Store(true)
	f.start("a")
	f.start("b")
	eventually(t, func() bool { return f.nodes["a"].IsLeader() && f.nodes["a"].TimeDoubt() > 0 }, "a does not lead in doubt")
	f.start("c")
	eventually(t, func() bool { return f.nodes["a"].TimeDoubt() == 0 }, "the third clock does not decide")
	requireRightDates(3)
	require.Error(t, f.nodes["a"].Ready(deadline(t)))
}
