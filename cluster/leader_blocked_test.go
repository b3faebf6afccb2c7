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

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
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
