package cluster

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/transport"
)

// installing is a memMachine that takes the position of each snapshot.
type installing struct {
	*memMachine
	store *raft.InmemSnapshotStore
}

func (m installing) Snapshots() raft.SnapshotStore { return m.store }

func (m installing) Restore(io.ReadCloser) error {
	list, err := m.store.List()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.applied, m.terms[list[0].Index] = list[0].Index, list[0].Term
	return err
}

// led is a follower whose leader is the test.
type led struct {
	*member
	t       *testing.T
	full    atomic.Bool // its log takes no entries
	trans   *raft.NetworkTransport
	header  raft.RPCHeader
	address raft.ServerAddress
	// The log has ended with this entry when the test took over.
	last, term uint64
}

func newLed(t *testing.T, changes ...func(*Config)) *led {
	t.Helper()
	f, l := newFleet(t, "a", "b"), &led{t: t}
	f.startAll()
	f.voters(2)
	leader := f.nodes["b"].core.ServerID()
	f.stop("b")
	f.stop("a")
	cfg, machine := f.config("a"), installing{newMemMachine(), raft.NewInmemSnapshotStore()}
	cfg.Machine, cfg.RecallTime = machine, time.Millisecond
	cfg.RefuseAppend = func() error { return map[bool]error{true: errFull}[l.full.Load()] }
	for _, change := range changes {
		change(&cfg)
	}
	n, err := startMember(t.Context(), cfg)
	require.NoError(t, err)
	l.member = &member{Member: n, machine: machine.memMachine}
	f.nodes["a"] = l.member
	eventually(t, func() bool { return n.core.Raft() != nil }, "Raft does not run")

	layer := outsider(t, transport.Config{Listen: "127.0.0.1:0", Name: leader}, n.core.Identity().ClusterID()).OpenRaft(leader, f.addrs["b"], func(string) {})
	l.trans = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: layer, MaxPool: 1, Timeout: patience})
	t.Cleanup(func() { require.NoError(t, l.trans.Close()) })
	l.header = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: []byte(f.addrs["b"])}
	l.address = transport.RaftTarget(n.core.Raft().ID, raft.ServerAddress(f.addrs["a"]))
	l.last = n.core.Raft().LastIndex()
	l.term = l.entry(l.last).Term
	return l
}

// entry returns an entry of the log, or an empty one.
func (l *led) entry(index uint64) (e raft.Log) {
	if err := l.core.Store.GetLog(index, &e); err != nil {
		require.ErrorIs(l.t, err, raft.ErrLogNotFound)
	}
	return e
}

// append sends some entries of a term behind another entry, and commits none. It reports whether they were taken.
func (l *led) append(after, afterTerm, count, term uint64) bool {
	q := &raft.AppendEntriesRequest{RPCHeader: l.header, Term: term, PrevLogEntry: after, PrevLogTerm: afterTerm}
	for i := range count {
		q.Entries = append(q.Entries, &raft.Log{Index: after + 1 + i, Term: term, Type: raft.LogNoop})
	}
	var answer raft.AppendEntriesResponse
	require.NoError(l.t, l.trans.AppendEntries("", l.address, q, &answer))
	return answer.Success
}

// install sends a snapshot that ends with an entry.
func (l *led) install(index, term uint64) {
	q := &raft.InstallSnapshotRequest{
		RPCHeader: l.header, SnapshotVersion: raft.SnapshotVersionMax, Term: term, LastLogIndex: index, LastLogTerm: term, Size: 1,
		Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: l.core.Servers()}), ConfigurationIndex: l.last,
	}
	var answer raft.InstallSnapshotResponse
	require.NoError(l.t, l.trans.InstallSnapshot("", l.address, q, &answer, strings.NewReader("x")))
	require.True(l.t, answer.Success)
}

// The answer to the first entries behind a snapshot may get lost. A follower that refused them the second time would get
// the same snapshot again and again.
func TestEntriesBehindASnapshotAreTakenTwice(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	const index, term = 1000, 50
	l.install(index, term)
	require.True(t, l.append(index, term, 3, term))
	require.True(t, l.append(index, term, 4, term), "sent again")
	require.True(t, l.append(index-2, term, 7, term), "from within the snapshot")
	require.EqualValues(t, index+5, l.core.Raft().LastIndex())
	require.Zero(t, l.entry(index))
}

// A leader whose log contradicts the state has lost entries, unless it is deposed.
func TestEntriesThatASnapshotContradicts(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	const index, term = 1000, 50
	l.install(index, term)
	require.False(t, l.append(index-2, term-1, 9, term-1))
	require.Empty(t, l.core.Failed())
	require.False(t, l.append(index-2, term, 9, term+1))
	require.ErrorIs(t, failure(t, l.member), halt.ErrDiverged)
	require.Zero(t, l.entry(index+1))
}

// Raft would take its index for the last one applied, and look for the entries behind it in vain.
func TestSnapshotThatAnotherHasOvertaken(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	l.install(1000, 50)
	l.install(900, 50)
	require.EqualValues(t, 1000, l.core.Raft().AppliedIndex())
}

// Entries that were never committed must not stay below a snapshot: as a leader, the node would send them as committed ones.
func TestSnapshotReplacesEntriesThatWereNotCommitted(t *testing.T) {
	t.Parallel()
	const tail, lost, term = 40, 50, 51
	for name, length := range map[string]uint64{"beyond them": 2 * tail, "at their end": tail, "among them": tail / 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLed(t)
			require.True(t, l.append(l.last, l.term, tail, lost))
			index := l.last + length
			l.install(index, term)
			require.True(t, l.append(index, term, 2, term))
			for i := range 3 * uint64(tail) {
				require.NotEqualValues(t, lost, l.entry(l.last+i).Term, "entry %d", l.last+i)
			}
			require.Equal(t, index+2, l.core.Raft().LastIndex())
		})
	}
}

// afterInstall calls a function when the state has a snapshot, and the log still has the replaced entries.
type afterInstall struct {
	installing
	then func()
}

func (m afterInstall) Restore(stream io.ReadCloser) error {
	defer m.then()
	return m.installing.Restore(stream)
}

// A deposed leader archives its log just when its successor may send it a snapshot.
func TestReadLogSkipsEntriesThatASnapshotIsReplacing(t *testing.T) {
	t.Parallel()
	const tail, lost, term = 40, 50, 51
	for _, length := range []uint64{2 * tail, tail / 2} {
		read := make(chan func(), 1)
		l := newLed(t, func(c *Config) { c.Machine = afterInstall{c.Machine.(installing), func() { (<-read)() }} })
		require.True(t, l.append(l.last, l.term, tail, lost))
		result := make(chan error, 1)
		read <- func() { result <- l.ReadLog(l.last+1, func(*raft.Log) bool { return false }) }
		l.install(l.last+length, term)
		require.ErrorIs(t, <-result, raft.ErrLogNotFound)
	}
}

// A snapshot that comes late must not set a follower back: it has entries behind it, which may change the membership.
func TestSnapshotOfEntriesThatTheLogHas(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	const term = 50
	require.True(t, l.append(l.last, l.term, 10, term))
	l.install(l.last+5, term)
	require.LessOrEqual(t, l.machine.AppliedIndex(), l.last, "it is not installed")
	require.Equal(t, l.term, l.entry(l.last).Term)
	require.EqualValues(t, term, l.entry(l.last+10).Term)
}

// A candidate that remembered the sender of a snapshot as its leader would refuse all votes when that one is gone.
// The node's state does not show this: it may stand for election again just before it installs the snapshot, and then
// forgets the leader only when it is asked for a vote.
func TestCandidateVotesAfterASnapshot(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	const index, term = 1000, 50
	require.True(t, l.append(l.last, l.term, 1, term))
	eventually(t, func() bool { return l.core.Raft().State() == raft.Candidate }, "it does not stand for election")
	l.install(index, term)

	rival := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("c"), Addr: []byte("127.0.0.1:1")}
	request := &raft.RequestPreVoteRequest{RPCHeader: rival, Term: term + 1, LastLogIndex: index, LastLogTerm: term}
	eventually(t, func() bool {
		var response raft.RequestPreVoteResponse
		assert.NoError(t, l.trans.RequestPreVote("", l.address, request, &response))
		return response.Granted
	}, "it never misses its leader")
}

// Raft would believe that the entries are still there, and refuse all that follow.
func TestFollowerStopsIfItCannotReplaceEntries(t *testing.T) {
	t.Parallel()
	l := newLed(t)
	require.True(t, l.append(l.last, l.term, 3, 50))
	l.full.Store(true)
	require.False(t, l.append(l.last+3, 50, 1, 50))
	require.Empty(t, l.core.Failed(), "a full disk alone is no reason to stop")
	require.False(t, l.append(l.last, l.term, 1, 51))
	require.ErrorIs(t, failure(t, l.member), raftlog.ErrMustRestart)
}
