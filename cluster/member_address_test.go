package cluster

import (
	"context"
	"maps"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testdns"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// rotate gives each of some stopped nodes the address of the next one, with a certificate for it.
func (m *moving) rotate(names ...string) {
	m.t.Helper()
	before := maps.Clone(m.addrs)
	for i, name := range names {
		m.addrs[name] = before[names[(i+1)%len(names)]]
		m.net.Name(m.addrs[name], name)
		if m.certs != "" {
			host, _, err := net.SplitHostPort(m.addrs[name])
			require.NoError(m.t, err)
			_, _, err = certfiles.IssueCertificate(m.certs, name, []string{host}, time.Hour)
			require.NoError(m.t, err)
		}
	}
}

// works waits until some nodes accept writes and linearizable reads, and the leader reaches them.
func (f *fleet) works(names ...string) {
	f.t.Helper()
	for _, name := range names {
		f.ready(name)
		f.add(name, "x")
		eventually(f.t, func() bool {
			_, err := f.nodes[name].ReadIndex(deadline(f.t))
			leader := f.leader()
			return err == nil && (leader == name || f.nodes[leader].watch.Polls.Get(f.nodes[name].core.ServerID()).OK)
		}, "%s confirms no read, or answers no poll", name)
	}
}

// Members that get each other's addresses work, and the membership ends up with the new addresses.
func TestMembersSwapAddresses(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "a", "b", "c")
		m.startAll()
		m.voters(3)
		for _, all := range []bool{true, false} {
			names := m.names
			if !all {
				names = m.followers()
			}
			for _, name := range names {
				m.stop(name)
			}
			m.rotate(names...)
			for _, name := range names {
				m.start(name)
			}
			for _, name := range m.names {
				m.addressKnown(name, m.addrs[name])
			}
			m.works(m.names...)
		}
	})
}

// A member moves while another one is dead. The third has the longer log, so it must learn the new
// address without a leader to collect the vote.
func TestMoveBesideADeadMember(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "a", "b", "c")
		m.startAll()
		m.voters(3)
		m.joinAt([]string{m.addrs["a"], m.addrs["b"], m.addrs["c"]})
		secure := m.tweak
		m.tweak = func(c *Config) { secure(c); c.BootstrapExpect = 3 }
		stays, moves, dies := m.leader(), m.followers()[0], m.followers()[1]
		m.stop(moves)
		m.add(stays, "x")
		m.stop(dies)
		eventually(t, func() bool { return !m.nodes[stays].IsLeader() }, "%s leads alone", stays)
		m.move(moves)
		m.start(moves)
		m.addressKnown(moves, m.addrs[moves])
		m.works(stays, moves)
	})
}

// A member may get the address of a dead one, which keeps its place and can come back elsewhere.
func TestAddressOfADeadMember(t *testing.T) {
	changesAddresses(t)
	testrun.Slow(t)
	t.Parallel()
	m := newMoving(t, "certificates", "a", "b", "c")
	m.startAll()
	m.voters(3)
	moves, dead := m.followers()[0], m.followers()[1]
	m.stop(moves)
	m.stop(dead)
	m.rotate(moves, dead)
	m.start(moves)
	m.addressKnown(moves, m.addrs[moves])
	leader := m.nodes[m.leader()].core
	require.Equal(t, 3, leader.Voters())

	var answer watch.PollMessage
	_, err := leader.AskMember(deadline(t), m.nodes[dead].core.ServerID(), core.MethodPoll, nil, &answer)
	require.Error(t, err, "%s has answered for %s", answer.ServerID, dead)

	m.start(dead)
	m.addressKnown(dead, m.addrs[dead])
	m.works(m.names...)
}

// A node that claims the address of a running member does not get it.
func TestAddressOfARunningMember(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	wrong, other := f.followers()[0], f.followers()[1]
	f.stop(wrong)
	for _, holder := range []string{other, f.leader()} {
		f.tweak = func(c *Config) { c.ClusterAdvertise, c.BootstrapExpect = f.addrs[holder], 3 }
		n := f.start(wrong)
		eventually(t, func() bool {
			_, err := n.join.AskJoin(f.addrs[f.leader()], true)
			return command.CodeOf(err) == command.CodeAccessDenied
		}, "%s is not refused", wrong)
		f.waiting(wrong, holder+" is running at "+f.addrs[holder])
		f.addressKnown(holder, f.addrs[holder])
		f.stop(wrong)
	}
}

// All members restart on each other's IP addresses, and DNS has the old ones for a while.
func TestNamesThatPointToOtherMembers(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	k, dns := newKeyed(t, "a", "b", "c"), testdns.Start(t)
	_, port, err := net.SplitHostPort(k.addrs["a"])
	require.NoError(t, err)
	ips := map[string]string{"a": "127.0.8.1", "b": "127.0.8.2", "c": "127.0.8.3"}
	publish := func() {
		for name, ip := range ips {
			dns.SetHost(name+".test", ip)
		}
	}
	k.tweak = func(c *Config) {
		k.configure(c)
		c.ClusterAddr, c.ClusterAdvertise = net.JoinHostPort(ips[c.NodeID], port), net.JoinHostPort(c.NodeID+".test", port)
		c.Join, c.Resolver = []string{"a.test:" + port, "b.test:" + port, "c.test:" + port}, dns.Resolver()
	}
	publish()
	k.startAll()
	k.voters(3)
	for _, name := range k.names {
		k.close(k.nodes[name])
	}
	ips = map[string]string{"a": ips["b"], "b": ips["c"], "c": ips["a"]}
	k.startAll()
	k.works(k.names...)

	publish()
	leader := k.leader()
	k.close(k.nodes[leader])
	k.start(leader)
	k.works(k.names...)
	for _, from := range k.names {
		for _, to := range k.names {
			eventually(t, func() bool { // also a call by address follows the name
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				var a watch.PollMessage
				_, err := k.nodes[from].core.Ask(ctx, to+".test:"+port, core.MethodPoll, nil, &a)
				return err == nil && core.NameOf(a.ServerID) == to
			}, "%s does not reach %s by its name", from, to)
		}
	}
}

// A voter does not repeat its vote for a second candidate that has taken over the first one's address.
func TestVoteIsForAServerNotAnAddress(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	voter := f.nodes["a"].core
	f.stop("b")
	f.stop("c")
	granted := func(name string) bool {
		id := f.nodes[name].core.ServerID()
		tr := outsider(t, transport.Config{Listen: "127.0.0.1:0", Name: id}, voter.Identity().ClusterID())
		layer := tr.OpenRaft(id, f.addrs["b"], func(string) {})
		trans := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: layer, MaxPool: 1, Timeout: patience})
		defer trans.Close()
		var answer raft.RequestVoteResponse
		require.NoError(t, trans.RequestVote(voter.Raft().ID, transport.RaftTarget(voter.Raft().ID, raft.ServerAddress(f.addrs["a"])), &raft.RequestVoteRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(f.addrs["b"])},
			Term:      1000, LastLogIndex: 1000, LastLogTerm: 999, LeadershipTransfer: true,
		}, &answer))
		return answer.Granted
	}
	require.True(t, granted("b"))
	require.False(t, granted("c"), "two votes in one term")
	require.True(t, granted("b"), "the same candidate asks again")
}
