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
// voter to ask. No entry gets its date, not even the first ones of its terms.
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
	requireRightDates(3)
	require.Error(t, f.nodes["a"].Ready(deadline(t)))
}

// Lifetimes count from the log time, which does not follow clocks that are set back. So the log time, and not a
// cluster time that is a day behind it, decides by how much a new lifetime is extended.
func TestDoubtCountsFromTheLogTime(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	wrongBy := map[string]*atomic.Int64{"a": {}, "b": {}, "c": {}}
	f.tweak = func(cfg *Config) {
		by := wrongBy[cfg.NodeID]
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(by.Load())) }
	}
	f.startAll()
	f.voters(3)
	f.add("a", "x")
	f.counted("a", "x", 1)
	for _, by := range wrongBy {
		by.Store(int64(-24 * time.Hour))
	}
	for _, name := range f.names {
		eventually(t, func() bool { return time.Since(f.nodes[name].Now()) > 23*time.Hour }, "the cluster time does not follow")
		<-f.nodes[name].time.compareSoon()
		<-f.nodes[name].time.compareSoon() // the first one has saved the time
	}
	for _, name := range f.names {
		f.stop(name)
	}

	wrongBy["b"].Store(int64(-12 * time.Hour))
	wrongBy["c"].Store(int64(time.Hour))
	for _, name := range f.names {
		f.start(name)
	}
	f.counted("a", "x", 1)
	a := f.nodes["a"]
	eventually(t, func() bool { return a.time.Read().Doubt > 24*time.Hour }, "the time is not in doubt")
	require.InDelta(t, time.Hour, a.TimeDoubt(), float64(10*time.Minute))
}
