package replication

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// startWithFarMember returns a leader with one near voter, and a third voter at a distance. The far disk has its
// writeTime before the election, because the window may measure it with the leader's first entry.
func startWithFarMember(t *testing.T, roundTrip, writeTime time.Duration) (w *wires, leader, far *wiredNode) {
	w = startWires(t, map[string]time.Duration{"far": roundTrip}, func(c *raft.Config) {
		if c.LocalID == "far" {
			c.HeartbeatTimeout, c.ElectionTimeout = time.Hour, time.Hour
		}
	}, "a", "b", "far")
	w.nodes["far"].log.writeTime.Store(int64(writeTime))
	leader = w.leader("a", "b")
	time.Sleep(10 * time.Second)
	return w, leader, w.nodes["far"]
}

// write appends entries at a rate per second, for some seconds.
func (n *wiredNode) write(rate, seconds int) {
	for i := range rate * seconds {
		n.raft.Apply(fmt.Appendf(nil, "%d", i), 0)
		time.Sleep(time.Second / time.Duration(rate))
	}
}

func TestFarMemberKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, leader, far := startWithFarMember(t, 150*time.Millisecond, 2*time.Millisecond)
		leader.write(3000, 2)
		require.Less(t, leader.raft.LastIndex()-far.raft.LastIndex(), uint64(3000*150/1000), "entries of one round trip")
	})
}

// A wide window must not queue many small requests in front of a slow disk.
func TestFarMemberWithSlowDiskKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, leader, far := startWithFarMember(t, 400*time.Millisecond, 600*time.Millisecond)
		leader.write(100, 20)
		require.Less(t, leader.raft.LastIndex()-far.raft.LastIndex(), uint64(300), "entries of three seconds")
	})
}

func TestFarMemberCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leader, far := startWithFarMember(t, 400*time.Millisecond, 0)
		w.set(false, []string{"far"}, w.names...)
		leader.write(1000, 5)
		w.set(true, []string{"far"}, w.names...)
		time.Sleep(10 * time.Second)
		require.Equal(t, leader.raft.LastIndex(), far.raft.LastIndex())
	})
}

// A heartbeat and the pause after it take longer than the lease, and a dial takes much longer.
func TestLeaseHoldsAtDistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const far = 400 * time.Millisecond
		w := startWires(t, map[string]time.Duration{"a": far, "b": far}, func(c *raft.Config) {
			c.HeartbeatTimeout, c.ElectionTimeout = 2500*time.Millisecond, 2500*time.Millisecond
		}, "a", "b", "c")
		leader := w.leader(w.names...)
		require.NoError(t, NewSettings(leader.raft).Change(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout = 833 * time.Millisecond }))
		term := leader.raft.CurrentTerm()
		time.Sleep(time.Minute)
		require.Equal(t, raft.Leader, leader.raft.State())
		require.Equal(t, term, leader.raft.CurrentTerm())

		w.set(false, []string{leader.name}, w.names...)
		time.Sleep(4 * time.Second)
		require.NotEqual(t, raft.Leader, leader.raft.State(), "the lease still ends without a majority")
	})
}
