package replication

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// loopback connects as a RaftLayer does: to "<server id>/<address>".
type loopback struct{ net.Listener }

func (loopback) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	_, address, _ := strings.Cut(string(target), "/")
	return net.DialTimeout("tcp", address, timeout)
}

// slowLog is a log whose disk may take its time.
type slowLog struct {
	*raft.InmemStore
	turns chan struct{} // nil, or gets one when an append begins and one before it ends
	over  chan struct{}
}

func (l *slowLog) StoreLogs(logs []*raft.Log) error {
	if l.turns != nil {
		for range 2 {
			select {
			case l.turns <- struct{}{}:
			case <-l.over:
			}
		}
	}
	return l.InmemStore.StoreLogs(logs)
}

// loneRaft is a running Raft whose only peer is the test.
type loneRaft struct {
	*raft.Raft
	t       *testing.T
	logs    *slowLog
	address raft.ServerAddress
	own     *Transport
	peer    *raft.NetworkTransport // of the test
}

// startLone starts server "a", which has "b" as its peer and waits an hour before it stands for
// election. b agrees with everything.
func startLone(t *testing.T, turns chan struct{}) loneRaft {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	own, peer := NewTransport(raft.NewNetworkTransport(loopback{listener}, 1, time.Minute, io.Discard), NewProgress(), Hooks{Stuck: func() bool { return false }, Find: listed}), tcpTransport(t)
	answerAll(t, peer, agree)
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = "a", hclog.NewNullLogger()
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour
	logs, snapshots := &slowLog{InmemStore: raft.NewInmemStore(), over: make(chan struct{})}, raft.NewInmemSnapshotStore()
	servers := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: own.LocalAddr()}, {ID: "b", Address: peer.LocalAddr()}}}
	require.NoError(t, raft.BootstrapCluster(conf, logs, logs, snapshots, own, servers))
	logs.turns = turns
	r, err := raft.NewRaft(conf, &raft.MockFSM{}, logs, logs, snapshots, own)
	require.NoError(t, err)
	own.Serve(r)
	t.Cleanup(func() {
		close(logs.over)
		require.NoError(t, r.Shutdown().Error())
	})
	return loneRaft{Raft: r, t: t, logs: logs, address: own.LocalAddr(), own: own, peer: peer}
}

// agree grants every vote and takes every entry.
func agree(rpc raft.RPC) {
	switch q := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		rpc.Respond(&raft.RequestPreVoteResponse{Term: q.Term, Granted: true}, nil)
	case *raft.RequestVoteRequest:
		rpc.Respond(&raft.RequestVoteResponse{Term: q.Term, Granted: true}, nil)
	case *raft.AppendEntriesRequest:
		rpc.Respond(&raft.AppendEntriesResponse{Term: q.Term, Success: true}, nil)
	}
}

// lead makes the server the leader and waits until its first entry is committed.
func (r loneRaft) lead() {
	r.t.Helper()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte(r.peer.LocalAddr())}
	require.NoError(r.t, r.peer.TimeoutNow("a", r.address, &raft.TimeoutNowRequest{RPCHeader: header}, &raft.TimeoutNowResponse{}))
	require.Eventually(r.t, func() bool { return r.State() == raft.Leader }, time.Minute, time.Millisecond)
	require.NoError(r.t, r.Barrier(time.Minute).Error())
}

// append sends what the leader of a term sends: a heartbeat where there are no entries.
func (r loneRaft) append(term uint64, entries ...*raft.Log) raft.AppendEntriesResponse {
	return r.send(&raft.AppendEntriesRequest{Term: term, Entries: entries})
}

func (r loneRaft) send(q *raft.AppendEntriesRequest) (answer raft.AppendEntriesResponse) {
	q.RPCHeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte(r.peer.LocalAddr())}
	assert.NoError(r.t, r.peer.AppendEntries("a", r.address, q, &answer))
	return answer
}

// A leader that learns of a later one by a heartbeat must not append in the term of that one: the
// two would write different entries with the same index and term, which no node can tell apart.
func TestDeposedLeaderAppendsNothingInTheNewTerm(t *testing.T) {
	r := startLone(t, nil)
	r.lead()
	later := r.CurrentTerm() + 1
	require.True(t, r.append(later).Success)
	require.Error(t, r.Apply([]byte("x"), time.Minute).Error())
	last, err := r.logs.LastIndex()
	require.NoError(t, err)
	var entry raft.Log
	require.NoError(t, r.logs.GetLog(last, &entry))
	require.Less(t, entry.Term, later, "entry %d", last)
}

// A follower that waits for its disk still answers its leader, which would step down without, and
// takes note of heartbeats itself, or it would stand for election.
func TestHeartbeatsPassASlowDisk(t *testing.T) {
	turns := make(chan struct{})
	r := startLone(t, turns)
	require.True(t, r.append(7).Success, "the first word of a leader")
	before := r.LastContact()
	require.Eventually(t, func() bool { return r.append(7).Success && r.LastContact().After(before) }, time.Minute, time.Millisecond)

	appended := make(chan raft.AppendEntriesResponse, 1)
	go func() { appended <- r.append(7, &raft.Log{Index: 2, Term: 7}) }()
	<-turns
	for range 3 {
		require.True(t, r.append(7).Success)
	}
	require.Empty(t, appended)
	<-turns
	require.True(t, (<-appended).Success)
}

// Entries that an earlier leader has left after those of a request are not committed with them.
func TestTailOfAnEarlierLeaderIsNotCommitted(t *testing.T) {
	r := startLone(t, nil)
	require.True(t, r.append(7, &raft.Log{Index: 2, Term: 7}, &raft.Log{Index: 3, Term: 7}, &raft.Log{Index: 4, Term: 7}).Success)
	q := &raft.AppendEntriesRequest{Term: 8, PrevLogEntry: 2, PrevLogTerm: 7, LeaderCommitIndex: 9}
	require.True(t, r.send(q).Success)
	require.EqualValues(t, 2, r.CommitIndex())
}

// listed returns the address that the membership lists for a server.
func listed(_, address string) string { return address }

// A leader's own patience decides how often it sends heartbeats; as a follower it has the usual one.
func TestHeartbeatsArePacedWhileLeading(t *testing.T) {
	r := startLone(t, nil).Raft
	s, usual := NewSettings(r), r.ReloadableConfig()
	for lease, longest := range map[time.Duration]time.Duration{
		80 * time.Minute: 20 * time.Minute,
		10 * time.Minute: 12 * time.Minute, // Raft's own pause
	} {
		stop := s.PaceHeartbeats(usual.HeartbeatTimeout, usual.ElectionTimeout, lease, slog.New(slog.DiscardHandler))
		require.Equal(t, longest, r.ReloadableConfig().HeartbeatTimeout/5)
		stop()
		require.Equal(t, usual, r.ReloadableConfig())
	}
}

// A candidate that is no voter here gets the vote if its log is complete, but not by a hand-over.
func TestVoteForAnUnknownCandidate(t *testing.T) {
	r := startLone(t, nil)
	granted := func(term, lastIndex uint64, handedOver bool) bool {
		var answer raft.RequestVoteResponse
		require.NoError(t, r.peer.RequestVote("a", r.address, &raft.RequestVoteRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("new"), Addr: []byte("127.0.0.1:1")},
			Term:      term, LastLogTerm: 1, LastLogIndex: lastIndex, LeadershipTransfer: handedOver,
		}, &answer))
		return answer.Granted
	}
	require.False(t, granted(2, 0, false))
	require.False(t, granted(3, 2, true))
	require.True(t, granted(4, 2, false))
}
