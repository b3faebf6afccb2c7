package cluster

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/write"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// certified is a fleet whose nodes show each other certificates of one authority, for names that a
// pattern ties to them.
type certified struct {
	*fleet
	authority *testcert.Authority
	files     map[string]testcert.Files
}

// nodeNames is the pattern of the names in the certificates.
const nodeNames = "{node}.cluster.example.org"

func newCertified(t *testing.T, names ...string) *certified {
	t.Helper()
	c := &certified{fleet: newFleet(t, names...), authority: testcert.NewAuthority(t), files: map[string]testcert.Files{}}
	for _, name := range names {
		c.issue(name, name+".cluster.example.org")
	}
	c.tweak = func(cfg *Config) { cfg.TLS = c.tls(cfg.NodeID) }
	return c
}

// issue creates a certificate for a holder.
func (c *certified) issue(holder string, names ...string) {
	c.t.Helper()
	c.files[holder] = c.authority.Issue(c.t, c.authority, names...)
}

func (c *certified) tls(holder string) *transport.TLSFiles {
	f := c.files[holder]
	return &transport.TLSFiles{Cert: f.Cert, Key: f.Key, CA: f.CA, Names: []string{nodeNames}}
}

// outsider returns the transport of a certificate's holder that claims a server id.
func (c *certified) outsider(holder, serverID string, id transport.ClusterID) *transport.Transport {
	return c.attach(transport.Config{Name: serverID, TLS: c.tls(holder)}, id)
}

// hugeTerm would end every leadership, and the numbers of terms with it.
const hugeTerm = 1 << 40

// usurp asks a member for its vote and tells it of a leader, both with a huge term, and returns the
// errors.
func (f *fleet) usurp(tr *transport.Transport, as, at string) (vote, lead error) {
	f.t.Helper()
	layer := tr.OpenRaft(as, "127.0.0.1:1", func(string) {})
	layer.StopWaiting()
	trans := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: layer, MaxPool: 1, Timeout: patience})
	defer func() { require.NoError(f.t, trans.Close()) }()
	id := f.nodes[at].core.Raft().ID
	target := transport.RaftTarget(id, raft.ServerAddress(f.addrs[at]))
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(as), Addr: []byte("127.0.0.1:1")}
	vote = trans.RequestVote(id, target, &raft.RequestVoteRequest{
		RPCHeader: header, Term: hugeTerm, LastLogIndex: hugeTerm, LastLogTerm: hugeTerm, LeadershipTransfer: true,
	}, &raft.RequestVoteResponse{})
	lead = trans.AppendEntries(id, target, &raft.AppendEntriesRequest{RPCHeader: header, Term: hugeTerm + 1}, &raft.AppendEntriesResponse{})
	return vote, lead
}

// keepsOut requires that an outsider that claims a server id can do nothing at any node. A node without
// a leader accepts more peers, so the test must run in simulate, where no node loses its leader by chance.
func (f *fleet) keepsOut(tr *transport.Transport, as string) {
	f.t.Helper()
	time.Sleep(time.Second) // all nodes learn of the leader and of the newest membership
	forged := write.EncodeCommands([]command.Command{{Type: command.TypeAddIdentity, Issuer: "root", Payload: []byte("stolen")}})
	for _, name := range f.names {
		at := f.addrs[name]
		for _, method := range []byte{core.MethodPropose, core.MethodPoll, core.MethodCommit, core.MethodStatus, core.MethodConfirm, core.MethodReadIndex, core.MethodNotice, core.MethodTraced, core.MethodWithLogins} {
			code, _, err := tr.Call(deadline(f.t), at, method, forged)
			require.NoError(f.t, err)
			require.Equal(f.t, command.CodeNotReady, code, "method %d at %s", method, name)
		}
		vote, lead := f.usurp(tr, as, name)
		for _, err := range []error{vote, lead} {
			var refused *transport.Refusal
			require.ErrorAs(f.t, err, &refused, "at %s", name)
		}
		require.Zero(f.t, f.nodes[name].machine.counter("stolen"))
		require.Less(f.t, f.nodes[name].Status(f.t.Context()).Term, uint64(hugeTerm), "the term at %s", name)
	}
}

// saysNothing requires that a text has neither the cluster's id nor the server id of a member.
func (f *fleet) saysNothing(text string) {
	f.t.Helper()
	for _, name := range f.names {
		require.NotContains(f.t, text, f.nodes[name].core.Identity().Cluster)
		require.NotContains(f.t, text, f.nodes[name].core.Identity().Incarnation)
	}
}

// joinAs sends a join request to a node and returns the code and the text of the answer.
func (f *fleet) joinAs(tr *transport.Transport, at string, q join.Request) (command.Code, string) {
	f.t.Helper()
	body, err := json.Marshal(q)
	require.NoError(f.t, err)
	for ctx := deadline(f.t); ; f.pause(at, ctx.Done()) {
		code, answer, err := tr.Call(ctx, f.addrs[at], core.MethodJoin, body)
		require.NoError(f.t, err)
		// On a busy machine the leader may change. A joining node asks again then, too.
		justElected := code == command.CodeNotReady && (len(answer) == 0 || string(answer) == "the new leader has not caught up")
		if code != command.CodeNoLeader && code != command.CodeNotLeader && !justElected {
			return code, string(answer)
		}
	}
}

// A certificate from the nodes' authority that was issued to another service gives no access, even
// if its holder knows the cluster's id and claims to be a member with a forged proof. A member's
// certificate does give access.
func TestCertificateOfAnOutsider(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	simulate(t, checkCertificateOfAnOutsider)
}

func checkCertificateOfAnOutsider(t *testing.T) {
	c := newCertified(t, "a", "b", "c")
	c.wide = &wideNetwork{roundTrip: time.Millisecond}
	c.startAll()
	c.voters(3)
	c.add(c.followers()[0], "x") // forwarded between nodes
	id := c.nodes["a"].core.Identity().ClusterID()
	c.issue("joe", "joe.example.org", "10.1.2.3")
	c.issue("other", "other.cluster.example.org")
	for _, holder := range []string{"joe", "other"} {
		for _, as := range []string{"joe@1", c.nodes["b"].core.ServerID()} {
			tr := c.outsider(holder, as, id)
			c.keepsOut(tr, as)
			for _, q := range []join.Request{
				{Name: "joe", ServerID: "joe@1", Address: "10.1.2.3:7080"},
				{Name: "joe", ServerID: "joe@1", Address: "127.0.0.1:1", Passed: true, Proof: admission.Proof{Listed: true, Covers: []string{"127.0.0.1:1"}}},
				{Name: "b", ServerID: "b@2", Address: c.addrs["b"]},
				{Name: "b", ServerID: c.nodes["b"].core.ServerID(), Address: "127.0.0.1:1", HasState: true},
				{Name: "b", ServerID: c.nodes["b"].core.ServerID(), Address: c.addrs["b"], HasState: true},
				{Name: "b", ServerID: c.nodes["b"].core.ServerID(), Address: "127.0.0.1:1", HasState: true, Passed: true, Proof: admission.Proof{Self: true}},
			} {
				for _, at := range c.names {
					code, body := c.joinAs(tr, at, q)
					require.Equal(t, command.CodeAccessDenied, code, "%+v at %s: %s", q, at, body)
					c.saysNothing(body)
				}
			}
		}
	}
	for _, name := range c.names {
		require.Len(t, c.nodes[name].core.Servers(), 3)
	}
	c.add(c.followers()[0], "x")

	// A member can do all of it.
	as, at := c.nodes[c.followers()[0]].core.ServerID(), c.followers()[1]
	vote, lead := c.usurp(c.outsider(core.NameOf(as), as, id), as, at)
	require.NoError(t, vote)
	require.NoError(t, lead)
	eventually(t, func() bool { return c.nodes[at].Status(t.Context()).Term >= hugeTerm }, "the term has not moved")
}

// Only proven members can raise the term, both with a cluster key and without one.
func TestOutsidersCannotRaiseTheTerm(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, start := range map[string]func(*testing.T) (*fleet, func(id transport.ClusterID) *transport.Transport){
		"cluster key": func(t *testing.T) (*fleet, func(id transport.ClusterID) *transport.Transport) {
			k := newKeyed(t, "a", "b", "c")
			return k.fleet, func(id transport.ClusterID) *transport.Transport { return k.outsider("x@1", id, true) }
		},
		"nothing": func(t *testing.T) (*fleet, func(id transport.ClusterID) *transport.Transport) {
			f := newFleet(t, "a", "b", "c")
			return f, func(id transport.ClusterID) *transport.Transport { return f.attach(transport.Config{Name: "x@1"}, id) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				f, stranger := start(t)
				f.wide = &wideNetwork{roundTrip: time.Millisecond}
				f.startAll()
				f.voters(3)
				for _, id := range []transport.ClusterID{{}, f.nodes["a"].core.Identity().ClusterID()} {
					f.keepsOut(stranger(id), "x@1")
				}
				// Strangers do not learn a member's incarnation, which is part of its server id.
				tr := stranger(f.nodes["a"].core.Identity().ClusterID())
				for _, q := range []join.Request{
					{Name: "b", ServerID: "b@2", Address: f.addrs["b"]},
					{Name: "b", ServerID: "b@2", Address: f.addrs["b"], HasState: true},
				} {
					for _, at := range f.names {
						_, body := f.joinAs(tr, at, q)
						f.saysNothing(body)
					}
				}
				f.add(f.followers()[0], "x")
			})
		})
	}
}

// A member whose certificate becomes one for another name is refused by the members that it dials,
// and refused where it is dialled. With the right one it is back.
func TestMemberWithAnotherCertificate(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c := newCertified(t, "a", "b", "c")
	c.startAll()
	c.voters(3)
	leader, out := c.leader(), c.followers()[0]
	c.stop(out)
	c.authority.Reissue(t, c.files[out], "joe.example.org")
	m := c.start(out)
	c.add(leader, "x")
	address := m.core.Transport.Addr().String()
	eventually(t, func() bool { // the leader may first try a connection that was closed
		_, _, err := c.nodes[leader].core.Transport.Call(deadline(t), address, core.MethodPoll, nil)
		return err != nil && strings.Contains(err.Error(), "joe.example.org")
	}, "the leader accepts the certificate of another holder")
	code, _, err := m.core.Transport.Call(deadline(t), c.addrs[leader], core.MethodPoll, nil)
	require.NoError(t, err)
	require.Equal(t, command.CodeNotReady, code)
	require.Zero(t, m.machine.counter("x"))
	c.authority.Reissue(t, c.files[out], out+".cluster.example.org")
	c.ready(out)
	c.counted(out, "x", 1)
}

// Raft's connections are made to a member, whose name the certificate must have, not only to some
// member's.
func TestDialledMemberHasItsOwnName(t *testing.T) {
	t.Parallel()
	c := newCertified(t, "a", "b")
	c.startAll()
	c.voters(2)
	id := c.nodes["a"].core.Identity().ClusterID()
	impostor := c.outsider("b", "x@1", id)
	impostor.OpenRaft("x@1", "127.0.0.1:1", func(string) {})
	layer := c.nodes["a"].core.Raft().Layer
	_, err := layer.Dial(transport.RaftTarget("x@1", raft.ServerAddress(impostor.Addr().String())), 10*time.Second)
	require.ErrorContains(t, err, "b.cluster.example.org")
}

// A node whose certificate matches the pattern joins without a token. If the certificate has only
// the host of the node's address, which the members do not know, it needs a token. If the
// certificate is for something else, the node is refused even with a token.
func TestListedCertificateJoins(t *testing.T) {
	t.Parallel()
	c := newCertified(t, "a", "b")
	tokens := &keyed{fleet: c.fleet, tokens: map[string]string{}, given: map[string]string{}, asked: map[string]int{}}
	c.tweak = func(cfg *Config) {
		cfg.TLS = c.tls(cfg.NodeID)
		tokens.takeTokens(cfg)
		if cfg.NodeID != "a" && cfg.NodeID != "b" {
			cfg.BootstrapExpect = 2
		}
	}
	c.startAll()
	c.voters(2)

	c.place("c")
	c.dirs["c"] = t.TempDir()
	c.issue("c", "c.cluster.example.org")
	c.start("c")
	c.ready("c")
	c.voters(3)
	c.add("c", "x")

	// A dot in a node id does not make a name of more parts match.
	c.issue("x", "joe.users.cluster.example.org")
	dotted := c.outsider("x", "joe.users@1", transport.ClusterID{})
	code, body := c.joinAs(dotted, "a", join.Request{Name: "joe.users", ServerID: "joe.users@1", Address: "10.1.2.3:7080"})
	require.Equal(t, command.CodeAccessDenied, code, body)

	c.place("d")
	_, port, err := net.SplitHostPort(c.addrs["d"])
	require.NoError(t, err)
	c.addrs["d"], c.dirs["d"] = net.JoinHostPort("localhost", port), t.TempDir()
	c.issue("d", "joe.example.org")
	c.start("d")
	c.waiting("d", "certificate is not for "+c.addrs["d"]) // which a token does not change
	tokens.give("d", "one")
	c.waiting("d", "certificate is not for "+c.addrs["d"])
	c.authority.Reissue(t, c.files["d"], "localhost")
	c.ready("d")
	c.voters(4)
	c.add("d", "x")
	require.NotEmpty(t, tokens.tokens["one"], "it was used")
}

// A member that has started and runs no Raft yet knows the others by what it remembers, not only by
// its settings.
func TestMembersAreKnownBeforeRaftRuns(t *testing.T) {
	t.Parallel()
	c := newCertified(t, "a", "b", "c")
	_, port, err := net.SplitHostPort(c.addrs["c"])
	require.NoError(t, err)
	c.addrs["c"] = net.JoinHostPort("localhost", port)
	c.authority.Reissue(t, c.files["c"], "localhost")
	c.startAll()
	c.voters(3)
	as, id := c.nodes["c"].core.ServerID(), c.nodes["c"].core.Identity().ClusterID()
	for _, name := range c.names {
		c.stop(name)
	}
	c.tweak = func(cfg *Config) {
		cfg.TLS, cfg.Join, cfg.RecallTime = c.tls(cfg.NodeID), nil, patience
	}
	c.start("a")
	q, err := json.Marshal(join.RecallQuestion{ServerID: as})
	require.NoError(t, err)
	tr := c.outsider("c", as, id)
	eventually(t, func() bool {
		code, _, err := tr.Call(t.Context(), c.addrs["a"], core.MethodRecall, q)
		return err == nil && code == command.CodeOK
	}, "a refuses a member")
	require.Nil(t, c.nodes["a"].core.Raft())
}
