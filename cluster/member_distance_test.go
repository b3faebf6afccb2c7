package cluster

import (
	"context"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// wideNetwork is a network in memory with one round-trip time, which a connect takes too.
type wideNetwork struct {
	roundTrip time.Duration
	listeners sync.Map // by address
}

func (*wideNetwork) Dial(context.Context, string, string) error { return nil }
func (*wideNetwork) Wrap(_, _ string, c net.Conn) net.Conn      { return c }

func (n *wideNetwork) Connect(ctx context.Context, _, to string) (net.Conn, error) {
	select {
	case <-time.After(n.roundTrip):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	found, ok := n.listeners.Load(to)
	if !ok {
		return nil, syscall.ECONNREFUSED
	}
	l := found.(*pipeListener)
	near, a := net.Pipe()
	b, far := net.Pipe()
	select {
	case l.conns <- far:
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	}
	go n.carry(a, b)
	go n.carry(b, a)
	return near, nil
}

// carry delivers what one end sends half a round trip later.
func (n *wideNetwork) carry(from io.Reader, to io.WriteCloser) {
	type packet struct {
		due  time.Time
		data []byte
	}
	packets := make(chan packet, 1024)
	go func() {
		defer to.Close()
		for p := range packets {
			time.Sleep(time.Until(p.due))
			to.Write(p.data)
		}
	}()
	defer close(packets)
	for buffer := make([]byte, 4096); ; {
		k, err := from.Read(buffer)
		if err != nil {
			return
		}
		packets <- packet{time.Now().Add(n.roundTrip / 2), append([]byte(nil), buffer[:k]...)}
	}
}

func (n *wideNetwork) listen(address string) net.Listener {
	l := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners.Store(address, l)
	return l
}

type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error { close(l.closed); return nil }
func (*pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// simulate runs a test with a simulated clock, so that a busy machine causes no election. The test must set fleet.wide.
func simulate(t *testing.T, test func(t *testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // packets are in flight
		test(t)
	})
}

// Nodes that are 400 ms apart and sync for 300 ms form a cluster, forward, confirm reads, change
// members and find a copy of a folder. The clock is simulated.
func TestCallsOverLongRoundTrips(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for _, security := range []string{"key", "certificates"} {
		t.Run(security, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(t *testing.T) {
				m := newMoving(t, security, "a", "b", "c")
				m.wide = &wideNetwork{roundTrip: 400 * time.Millisecond}
				secure := m.tweak
				m.tweak = func(c *Config) {
					secure(c)
					c.Timing = core.Timing{} // the defaults
					c.RefuseAppend = func() error { time.Sleep(600 * time.Millisecond); return nil }
				}
				m.startAll()
				m.voters(3)
				m.works(m.names...)
				leader, follower, other := m.leader(), m.followers()[0], m.followers()[1]
				for _, to := range []string{leader, other} {
					require.InDelta(t, 400, m.nodes[follower].core.RoundTrip(m.nodes[to].core.ServerID()).Milliseconds(), 1, to)
				}
				for _, action := range []voters.Action{voters.Demote, voters.Promote} {
					require.NoError(t, changeAt(t, m.nodes[follower], members.Change{Action: action, Member: other, Force: true}))
				}

				m.close(m.nodes[other])
				folder := m.backup(other)
				m.start(other)
				m.works(other)
				m.dirs["first"], m.nodes["first"], m.dirs[other] = m.dirs[other], m.nodes[other], folder
				if m.certs != "" { // the first process reads its files at each connection, and must keep its certificate
					shared := os.DirFS(m.certs)
					m.certs = t.TempDir()
					require.NoError(t, os.CopyFS(m.certs, shared))
				}
				m.move(other)
				second := m.start(other)
				require.ErrorIs(t, failure(t, second), halt.ErrDuplicate)
				require.Nil(t, second.core.Raft(), "the copy has taken part")
			})
		})
	}
}

// Five members that are 400 ms apart get each other's addresses, and all accept writes again. The clock is simulated.
func TestDistantMembersRotateAddresses(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	for _, security := range []string{"key", "certificates"} {
		t.Run(security, func(t *testing.T) {
			t.Parallel()
			simulate(t, func(t *testing.T) {
				m := newMoving(t, security, "a", "b", "c", "d", "e")
				m.wide = &wideNetwork{roundTrip: 400 * time.Millisecond}
				secure := m.tweak
				m.tweak = func(c *Config) {
					secure(c)
					c.Timing = core.Timing{}
				}
				m.startAll()
				m.voters(5)
				m.works(m.names...)
				for _, name := range m.names {
					m.close(m.nodes[name])
				}
				m.rotate(m.names...)
				began := time.Now()
				m.startAll()
				var writing sync.WaitGroup
				for _, name := range m.names {
					writing.Go(func() { m.add(name, "x") })
				}
				writing.Wait()
				t.Log("all members accept writes after", time.Since(began))
				for _, name := range m.names {
					m.addressKnown(name, m.addrs[name])
				}
			})
		})
	}
}
