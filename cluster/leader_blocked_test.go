package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// narrow is a network that passes each large write to a function, which may delay it or report it as lost.
type narrow struct {
	loses atomic.Pointer[func(from, to string, bytes int) bool]
}

func (*narrow) Dial(context.Context, string, string) error { return nil }

func (n *narrow) Wrap(from, to string, c net.Conn) net.Conn {
	return &narrowConn{Conn: c, network: n, from: from, to: to}
}

type narrowConn struct {
	net.Conn
	network  *narrow
	from, to string
	stalled  atomic.Bool // TCP delivers nothing behind a lost packet
}

func (c *narrowConn) Write(b []byte) (int, error) {
	if loses := c.network.loses.Load(); c.stalled.Load() || loses != nil && len(b) > 4000 && (*loses)(c.from, c.to, len(b)) {
		c.stalled.Store(true)
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func incompressible(bytes int) string {
	b := make([]byte, bytes)
	rand.Read(b)
	return string(b)
}

func TestLeaderThatLosesLargePacketsHandsOver(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			var network narrow
			w := newWalled(t, func(c *Config) {
				patientElections(c)
				c.Hook, c.ReplicationStall = &network, 12*time.Second
			}, []string{"a", "b", "c", "d", "e"}[:size]...)
			old, others := w.leader(), w.followers()
			// Of five voters, one shares the leader's site and its faulty link.
			site := map[string]bool{old: true, w.addrs[old]: true, others[0]: size == 5, w.addrs[others[0]]: size == 5}
			network.loses.Store(new(func(from, to string, _ int) bool { return site[from] && !site[to] }))
			_, err := proposeFor(w.nodes[old], time.Second, incompressible(10_000))
			require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err))

			eventually(t, func() bool { return w.nodes[old].watch.Blocked() != "" }, "the leader notices nothing")
			require.ErrorContains(t, w.nodes[old].Ready(deadline(t)), "the leader "+old+" reach no majority")
			require.Contains(t, w.nodes[others[1]].Status(deadline(t)).Writes.Reason, "the likely cause is the leader's network")

			w.add(others[1], "x")
			require.False(t, site[w.leader()])
			w.ready(old)
		})
	}
}

// newNarrow starts three voters that prefer c as the leader, and waits until c leads.
func newNarrow(t *testing.T, network *narrow) *walled {
	w := newWalled(t, func(c *Config) {
		patientElections(c)
		c.Hook, c.ReplicationStall, c.PreferredLeaders = network, 2*time.Second, []string{"c"}
	}, "a", "b", "c")
	w.comesTo("c")
	return w
}

// blockLeader proposes large entries at each leader until done returns true.
func (w *walled) blockLeader(done func() bool) {
	w.t.Helper()
	for limit := deadline(w.t); !done(); time.Sleep(200 * time.Millisecond) {
		require.NoError(w.t, limit.Err())
		for _, n := range w.nodes {
			if r := n.core.Raft(); n.core.IsLeader() && r.CommitIndex() == r.LastIndex() {
				proposeFor(n, 200*time.Millisecond, incompressible(10_000))
			}
		}
	}
}

func TestBlockedLeaderIsNotPreferred(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var network narrow
	w := newNarrow(t, &network)
	network.loses.Store(new(func(from, _ string, _ int) bool { return from == "c" }))
	replaced := func() bool { return w.nodes["a"].core.IsLeader() || w.nodes["b"].core.IsLeader() }
	w.blockLeader(replaced)
	w.add("a", "x")
	w.keepsLeader()
	eventually(t, func() bool { return len(w.nodes["a"].Status(deadline(t)).Alarms) == 1 }, "no alarm")
	alarms := w.nodes["a"].Status(deadline(t)).Alarms
	require.Len(t, alarms, 1)
	require.Equal(t, "leader_blocked", alarms[0].Reason)
	require.Regexp(t, "^c is not preferred .* MTU .* disks", alarms[0].Message)

	eventually(t, func() bool { return w.change(w.leader(), members.Lead, "c") == nil }, "c accepts no manual transfer")
	w.comesTo("c")
	w.blockLeader(replaced)

	network.loses.Store(nil)
	w.close(w.nodes["c"])
	w.start("c")
	w.comesTo("c")
	require.Empty(t, w.nodes["c"].Status(deadline(t)).Alarms)
}

func TestSharedBlockageEndsTheHandOvers(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var network narrow
	w := newNarrow(t, &network)
	network.loses.Store(new(func(string, string, int) bool { return true }))
	logged := func(text string) int { return w.logged("a", text) + w.logged("b", text) + w.logged("c", text) }
	w.blockLeader(func() bool { return logged("were blocked too") > 0 })
	handOvers := logged("another voter is to lead")
	never(t, func() bool { return logged("another voter is to lead") > handOvers }, 3*time.Second, 100*time.Millisecond, "a further hand-over")
	network.loses.Store(nil)
	w.add("a", "x")
}

func TestSlowLinkOrDiskCausesNoElection(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var network narrow
	var fastDisk atomic.Pointer[string] // the only node whose disk is not slow
	w := newWalled(t, func(c *Config) {
		patientElections(c)
		c.Hook, c.ReplicationStall = &network, 8*time.Second
		c.RefuseAppend = func() error {
			if fast := fastDisk.Load(); fast != nil && *fast != c.NodeID {
				time.Sleep(2 * time.Second) // longer than the timeout of a request
			}
			return nil
		}
	}, "a", "b", "c")
	leader := w.leader()
	term := w.nodes[leader].core.Raft().CurrentTerm()

	network.loses.Store(new(func(_, _ string, bytes int) bool {
		time.Sleep(time.Duration(bytes) * time.Second / (64 << 10))
		return false
	}))
	w.add(leader, incompressible(350<<10))
	fastDisk.Store(&leader)
	for range 2 {
		w.add(leader, "x")
	}
	fastDisk.Store(nil)
	require.Equal(t, term, w.nodes[w.leader()].core.Raft().CurrentTerm())
}
