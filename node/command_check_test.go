package node_test

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// methodPropose is the number of the internal call that forwards commands.
const methodPropose = 4

// peer speaks to the port between nodes as another node does.
type peer struct {
	t        *testing.T
	client   *client // finds the leader
	port     *transport.Transport
	leader   string // its cluster address
	sequence command.SequenceID
	seq      uint64
}

// clusterStatus is a part of the answer to GET /cluster/status.
type clusterStatus struct {
	ClusterID string `json:"cluster_id"`
	Leader    struct {
		ID string `json:"id"`
	} `json:"leader"`
	Members []struct{ ID, Address string } `json:"members"`
}

func statusOf(t *testing.T, c *client) (s clusterStatus) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/status", nil)), &s))
	return s
}

// leader returns the address of the leader, "" for none.
func (s *clusterStatus) leader() string {
	for _, m := range s.Members {
		if m.ID == s.Leader.ID {
			return m.Address
		}
	}
	return ""
}

// newPeer makes a peer with a sequence of its own in the cluster of which c asks a node. It poses as
// a member: without a key or certificates nothing keeps it from that.
func newPeer(t *testing.T, c *client) *peer {
	t.Helper()
	status := statusOf(t, c)
	id, err := hex.DecodeString(status.ClusterID)
	require.NoError(t, err)
	port, err := transport.New(transport.Config{Listen: "127.0.0.1:0", Name: status.Leader.ID})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, port.Close()) })
	port.SetCluster(transport.ClusterID(id))
	port.Identify(status.Members[len(status.Members)-1].ID) // who is no member may do nothing at all
	p := &peer{t: t, client: c, port: port, leader: status.leader(), sequence: command.SequenceID{0: 9}}
	r := p.send(command.Command{Type: command.TypeRegisterSession, Payload: marshal(t, &command.RegisterSession{Session: p.sequence[:], Node: "stranger"})})
	require.Equal(t, command.CodeOK, r.Code, r.Message)
	return p
}

func marshal(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	require.NoError(t, err)
	return b
}

// propose sends a command in the peer's sequence in the name of root.
func (p *peer) propose(number command.Type, payload []byte) command.Result {
	p.t.Helper()
	p.seq++
	return p.send(command.Command{Type: number, Sequence: p.sequence, Seq: p.seq, Lowest: p.seq, Issuer: "root", Payload: payload})
}

// send returns the outcome of a command. A busy machine may change the leader.
func (p *peer) send(c command.Command) (result command.Result) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		if p.leader != "" {
			result = p.call(c)
		}
		if p.leader != "" && result.Code != command.CodeNotLeader && result.Code != command.CodeNotReady {
			return true
		}
		status := statusOf(p.t, p.client)
		p.leader = status.leader()
		return false
	}, time.Minute, 50*time.Millisecond, "no leader takes the command")
	return result
}

// call sends one command to the leader.
func (p *peer) call(c command.Command) command.Result {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	code, body, err := p.port.Call(ctx, p.leader, methodPropose, command.AppendCommand(binary.AppendUvarint(nil, 1), &c))
	require.NoError(p.t, err)
	if code == command.CodeNotLeader || code == command.CodeNotReady {
		return command.Result{Code: code, Message: string(body)}
	}
	require.Equal(p.t, command.CodeOK, code, string(body))
	require.Greater(p.t, len(body), 2)
	result, _, err := command.ParseResult(body[2:])
	require.NoError(p.t, err)
	return result
}

// TestNoFrameStopsTheCluster proposes commands that would stop apply, as a faulty node could. The
// leader refuses each and names it, and all nodes still run, even after a restart.
func TestNoFrameStopsTheCluster(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	cluster := testcluster.Start(t, 3)
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	p := newPeer(t, c)

	good := marshal(t, &command.AddScope{Name: "s", Account: "root"})
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 500, protowire.VarintType), 1)
	once := func(number uint32, payload []byte) []byte {
		return marshal(t, &command.Once{Key: []byte("k"), Type: number, Payload: payload, Window: 1})
	}
	nested := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), unknown)
	for _, test := range []struct {
		what    string
		number  command.Type
		payload []byte
		code    command.Code
		names   string
	}{
		{"an unknown number", 999, nil, command.CodeUnknownMethod, "command(999)"},
		{"garbage", command.TypeAddScope, []byte{0xff, 0xff, 0xff}, command.CodeInvalidValue, "AddScope"},
		{"an unknown field", command.TypeAddScope, append(good[:len(good):len(good)], unknown...), command.CodeInvalidValue, "AddScope"},
		{"an unknown field inside", command.TypeAddDIDs, nested, command.CodeInvalidValue, "AddDIDs"},
		{"text that is none", command.TypeAddScope, []byte{1<<3 | 2, 1, 0xff}, command.CodeInvalidValue, "AddScope"},
		{"an unknown number carried", command.TypeOnce, once(999, nil), command.CodeUnknownMethod, "command(999)"},
		{"garbage carried", command.TypeOnce, once(uint32(command.TypeAddScope), []byte{0xff, 0xff, 0xff}), command.CodeInvalidValue, "AddScope"},
		{"garbage around", command.TypeOnce, []byte{0xff, 0xff, 0xff}, command.CodeInvalidValue, "Once"},
	} {
		r := p.propose(test.number, test.payload)
		require.Equal(t, test.code, r.Code, "%s: %s", test.what, r.Message)
		require.Contains(t, r.Message, test.names, test.what)
		require.Zero(t, r.Index, "%s is in the log", test.what)
	}
	// A file of which nothing is said: the encoding is right.
	r := p.propose(command.TypeAddDIDs, marshal(t, &command.AddDIDs{Dids: []*command.NewCollection{{
		Scope: "s", Name: "d", Type: 'D', Rse: "ONE", Children: []*command.Child{{}},
	}}}))
	require.NotEqual(t, command.CodeOK, r.Code)

	require.Equal(t, command.CodeOK, p.propose(command.TypeAddScope, good).Code, "a valid command is still accepted")
	restart(t, cluster, 3)
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/later", nil)
	requireSameDigest(t, c, cluster.URLs())
}

// TestLeadersCommandsFromTheWire proposes commands that only a leader may make, and commands
// without an account.
func TestLeadersCommandsFromTheWire(t *testing.T) {
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.ClusterInsecure = true }) // or it responds to no peer
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	p := newPeer(t, c)
	key := marshal(t, &command.AddSigningKey{Id: "mine", Seed: make([]byte, 32)})
	for number, payload := range map[command.Type][]byte{
		command.TypeTermStart:         nil,
		command.TypeGenesis:           marshal(t, &command.Genesis{ClusterId: make([]byte, 16)}),
		command.TypeTrimChanges:       marshal(t, &command.TrimChanges{Through: 1 << 40}),
		command.TypeRaiseFeatures:     marshal(t, &command.RaiseFeatures{Level: 1 << 30}),
		command.TypeAddSigningKey:     key,
		command.TypeExpireUnavailable: marshal(t, &command.ExpireUnavailable{Limit: 1}),
		command.TypeForgetExpired:     marshal(t, &command.ForgetExpired{Limit: 1}),
		command.TypeIndexLifetimes:    marshal(t, &command.IndexLifetimes{Limit: 1}),
	} {
		for _, issuer := range []string{"", "root"} {
			for _, sequence := range []command.SequenceID{{}, p.sequence} {
				p.seq++
				r := p.send(command.Command{Type: number, Sequence: sequence, Seq: p.seq, Issuer: issuer, Payload: payload})
				require.Equal(t, command.CodeAccessDenied, r.Code, "%s by %q: %s", number, issuer, r.Message)
				require.Contains(t, r.Message, number.String())
			}
		}
	}
	r := p.propose(command.TypeOnce, marshal(t, &command.Once{Key: []byte("k"), Type: uint32(command.TypeAddSigningKey), Payload: key, Window: 1}))
	require.Equal(t, command.CodeAccessDenied, r.Code, r.Message)
	for _, anonymous := range []command.Command{
		{Type: command.TypeExpireDIDs, Payload: marshal(t, &command.ExpireDIDs{Limit: 1})},
		{Type: command.TypeAddIdentity, Payload: marshal(t, &command.AddIdentity{Type: "USERPASS", Identity: "x", Account: "root"})},
	} {
		p.seq++
		anonymous.Sequence, anonymous.Seq = p.sequence, p.seq
		r = p.send(anonymous)
		require.Equal(t, command.CodeAccessDenied, r.Code, r.Message)
	}
	r = p.send(command.Command{Type: command.TypeAddScope, Issuer: "root", Payload: marshal(t, &command.AddScope{Name: "s", Account: "root"})})
	require.Equal(t, command.CodeInvalidValue, r.Code, "a command outside of any session")
}

// restart stops all nodes and starts them again on their folders.
func restart(t *testing.T, cluster *testcluster.Cluster, nodes int) {
	t.Helper()
	for i := range nodes {
		cluster.StopNode(i)
	}
	for i := range nodes {
		cluster.StartNode(i)
	}
	cluster.WaitReady()
}

// requireSameDigest compares the states of all nodes as of one entry.
func requireSameDigest(t *testing.T, c *client, urls []string) {
	t.Helper()
	var first struct {
		Index  uint64
		Digest string
	}
	require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/digest", nil)), &first))
	for _, url := range urls {
		at := &client{t: t, base: url, token: c.token}
		var other struct{ Digest string }
		require.NoError(t, json.Unmarshal([]byte(at.must(http.MethodGet, "/cluster/digest?index="+strconv.FormatUint(first.Index, 10), nil)), &other))
		require.Equal(t, first.Digest, other.Digest, url)
	}
}
