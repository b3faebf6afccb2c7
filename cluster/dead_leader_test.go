package cluster

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport/transporttest"
)

// rejecting is a network whose cut links look like closed ports.
type rejecting struct {
	*transporttest.Network
	conns sync.Map
	// dark holds the names and addresses of dead hosts, whose dials get no response.
	dark sync.Map
}

func (r *rejecting) Dial(ctx context.Context, from, to string) error {
	for _, end := range []string{from, to} {
		if _, dark := r.dark.Load(end); dark {
			<-ctx.Done()
			return ctx.Err()
		}
	}
	if r.Network.Dial(ctx, from, to) != nil {
		return syscall.ECONNREFUSED
	}
	return nil
}

func (r *rejecting) Wrap(from, to string, c net.Conn) net.Conn {
	r.conns.Store(c, true)
	return r.Network.Wrap(from, to, c)
}

func (r *rejecting) resetAll() {
	for c := range r.conns.Range {
		c.(net.Conn).Close()
	}
}

// rejectingInMemory is a rejecting network for simulate.
type rejectingInMemory struct {
	*rejecting
	wide *wideNetwork
}

func (r rejectingInMemory) Connect(ctx context.Context, from, to string) (net.Conn, error) {
	return r.wide.Connect(ctx, from, to)
}

// withoutTimers runs a test on three and on five voters, of which only the early election can replace the leader.
func withoutTimers(t *testing.T, test func(t *testing.T, f *fleet, network *rejecting)) {
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			f, network := startWithoutTimers(t, size, nil)
			test(t, f, network)
		})
	}
}

// startWithoutTimers starts such voters, on wide if that is not nil.
func startWithoutTimers(t *testing.T, size int, wide *wideNetwork) (*fleet, *rejecting) {
	k := newKeyed(t, []string{"a", "b", "c", "d", "e"}[:size]...)
	k.wide = wide
	network := &rejecting{Network: k.net}
	k.tweak = func(c *Config) {
		k.configure(c)
		patientElections(c)
		c.Hook, c.RPCTimeout = network, 0
		if wide != nil {
			c.Hook = rejectingInMemory{network, wide}
		}
	}
	k.startAll()
	k.voters(size)
	k.works(k.names...)
	for _, name := range k.followers() {
		require.NoError(t, k.nodes[name].core.Raft().Settings.Change(func(c *raft.ReloadableConfig) {
			c.HeartbeatTimeout, c.ElectionTimeout = time.Hour, time.Hour
		}))
	}
	return k.fleet, network
}

func TestDeadLeaderIsReplacedWithoutTheTimer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, fault := range map[string]func(t *testing.T, f *fleet, network *rejecting, leader string){
		"closed port": func(t *testing.T, f *fleet, _ *rejecting, leader string) {
			require.NoError(t, f.nodes[leader].core.Transport.Close())
		},
		"vanished address": func(t *testing.T, f *fleet, network *rejecting, leader string) {
			network.dark.Store(f.addrs[leader], true)
			require.NoError(t, f.nodes[leader].core.Transport.Close())
		},
		"dead host": func(_ *testing.T, f *fleet, network *rejecting, leader string) {
			network.dark.Store(leader, true)
			network.dark.Store(f.addrs[leader], true)
			for _, other := range f.followers() {
				f.net.Set(leader, other, transporttest.Fault{Drop: true})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withoutTimers(t, func(t *testing.T, f *fleet, network *rejecting) {
				old, others := f.nodes[f.leader()].core, f.followers()
				term := old.Raft().CurrentTerm()
				fault(t, f, network, old.Config.NodeID)
				eventually(t, func() bool { return f.nodes[others[0]].core.Raft().CurrentTerm() > term }, "no election")
				require.NoError(t, old.Transport.Close())
				network.dark.Clear()           // or the nodes would stop slowly
				for _, other := range others { // a busy machine can split the votes
					require.NoError(t, f.nodes[other].core.Raft().Settings.SetTimeouts(old.Config.Heartbeat, old.Config.Election))
				}
				for _, other := range others {
					f.add(other, "after")
				}
				f.counted(others[0], "after", len(others))
			})
		})
	}
}

// The clock is simulated, because a probe or a heartbeat that is late on a busy machine may rightly cause an election.
func TestResetsAndRejectionsDeposeNoLeader(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) { simulate(t, func(t *testing.T) { checkResetsAndRejections(t, size) }) })
	}
}

func checkResetsAndRejections(t *testing.T, size int) {
	f, network := startWithoutTimers(t, size, &wideNetwork{roundTrip: time.Millisecond})
	leader, others := f.leader(), f.followers()
	term := f.nodes[leader].core.Raft().CurrentTerm()
	for _, rejected := range [][]string{nil, others[:len(others)/2], others[len(others)/2:]} {
		for _, name := range rejected {
			f.net.Cut(leader, name)
		}
		for range 3 {
			network.resetAll()
			f.add(leader, "resets")
			never(t, func() bool { return f.nodes[others[0]].core.Raft().CurrentTerm() != term }, 200*time.Millisecond, 20*time.Millisecond, "an election")
		}
		f.net.Rejoin(leader)
		for _, name := range others {
			f.counted(name, "resets", f.nodes[leader].machine.counter("resets"))
		}
	}
	require.Equal(t, term, f.nodes[f.leader()].core.Raft().CurrentTerm())
}
