package replication

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/transport"
)

// Transport is Raft's transport; every connection is made to a server id, not just to an
// address. It records what the peers acknowledge.
type Transport struct {
	*raft.NetworkTransport
	progress *Progress
	hooks    Hooks
	requests *requests
	news     *notifier
	early    *earlyAppends             // nil sends nothing early
	refused  atomic.Pointer[time.Time] // when the last write of the log has failed, or nil
	absent   sync.Map                  // peers whose last heartbeat has failed, with its term
	beats    sync.Map                  // the *beat in flight to each distant peer
	log      raft.LogStore             // set by Notifying
}

// errStuck ends what a leader would send whose log is stuck.
var errStuck = errors.New("the disk of this leader hangs, so it is silent until another one leads")

var (
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// Hooks holds the settings and callbacks that a Transport needs from its node.
type Hooks struct {
	// ID is this server's id. If it is set, a server without a vote refuses leadership transfers.
	ID raft.ServerID
	// RoundTrip, if set, returns the measured round-trip time to a server, or 0.
	RoundTrip func(serverID string) time.Duration
	// While Stuck returns true, a leader's followers hear nothing from it, and elect another one: Raft's own
	// heartbeats continue even if the disk hangs.
	Stuck func() bool
	// Find returns where a server is that the membership has at an address.
	Find func(serverID, address string) string
	// Skip, if set, may take from a leader's request what this server has.
	Skip func(*raft.AppendEntriesRequest)
	// Wrap may replace a pipeline in tests and is else nil.
	Wrap func(raft.ServerID, raft.AppendPipeline) raft.AppendPipeline
}

// NewTransport returns a transport over inner, which Close closes.
func NewTransport(inner *raft.NetworkTransport, progress *Progress, hooks Hooks) *Transport {
	t := &Transport{NetworkTransport: inner, progress: progress, hooks: hooks, requests: newRequests(hooks.Skip), news: &notifier{}}
	t.requests.id = hooks.ID
	inner.SetHeartbeatHandler(t.requests.heartbeat)
	go t.requests.pass(inner.Consumer())
	return t
}

// Serve tells the transport whose it is. From then on a follower answers heartbeats also while its
// main goroutine is busy, with an entry for a slow disk say.
func (t *Transport) Serve(r *raft.Raft) { t.requests.owner.Store(r) }

// SendEarly makes a leader send new entries while it writes them to its own log. Call it before Raft runs, and
// call writing on Raft's main goroutine when the log is about to write entries.
func (t *Transport) SendEarly() (writing func(entries []*raft.Log)) {
	t.early = newEarlyAppends(&t.requests.owner, t.hooks.Stuck)
	return t.early.writing
}

// Notify says that there may be something to send, such as a commit, or nothing more to send at all.
func (t *Transport) Notify() { t.news.notify() }

// Notifying returns a log that notifies the transport of new entries. stored is called with the outcome of
// each append.
func (t *Transport) Notifying(log *raft.LogCache, stored func(error)) raft.LogStore {
	t.log = log
	return notifyingLog{log, t, stored}
}

// notifyingLog is a log that notifies of new entries.
type notifyingLog struct {
	*raft.LogCache
	transport *Transport
	stored    func(error)
}

func (l notifyingLog) StoreLogs(entries []*raft.Log) error {
	err := l.LogCache.StoreLogs(entries)
	l.stored(err)
	switch {
	case err != nil:
		l.transport.refused.Store(new(time.Now()))
	case len(entries) > 0:
		l.transport.refused.Store(nil)
		l.transport.news.stored(entries[len(entries)-1].Index)
	}
	return err
}

// Hurry keeps replication from resting until slow is called: while the leadership changes hands, or
// Raft stops.
func (t *Transport) Hurry() (slow func()) { return t.news.hurry() }

// target returns the address to dial for a server, which may have moved.
func (t *Transport) target(id raft.ServerID, a raft.ServerAddress) raft.ServerAddress {
	return transport.RaftTarget(id, raft.ServerAddress(t.hooks.Find(string(id), string(a))))
}

// Consumer implements raft.Transport.
func (t *Transport) Consumer() <-chan raft.RPC { return t.requests.toRaft }

// SetHeartbeatHandler implements raft.Transport. It does nothing, see requests.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// Close implements raft.WithClose. Further calls do nothing.
func (t *Transport) Close() error {
	t.requests.close()
	t.Hurry()
	return t.NetworkTransport.Close()
}

// AppendEntriesPipeline implements raft.Transport.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, a raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, t.target(id, a))
	if err != nil {
		return nil, err
	}
	inner = newWindow(inner, func() time.Duration { return t.roundTrip(id) })
	if t.early != nil {
		inner = t.early.over(inner)
	}
	inner = guarded{&idlePipeline{AppendPipeline: inner, peer: id, news: t.news}, t, id}
	if t.hooks.Wrap != nil {
		inner = t.hooks.Wrap(id, inner)
	}
	return t.progress.Pipelined(id, inner), nil
}

// maySend returns nil once a request may go to a peer, or why it must not.
func (t *Transport) maySend(peer raft.ServerID, q *raft.AppendEntriesRequest) error {
	if t.hooks.Stuck() {
		return errStuck
	}
	if err := t.awaitLostVote(peer, q); err != nil {
		return err
	}
	return leadsIn(t.requests.owner.Load(), q.Term)
}

// leadsIn returns raft.ErrNotLeader unless a server is the leader of a term. Raft's senders outlive
// its leadership and read the log entry by entry, so a late request may mix this server's old log
// with that of its successor. A leader never truncates its log, so it is enough to check after the
// request is built.
func leadsIn(r *raft.Raft, term uint64) error {
	if r != nil && (r.State() != raft.Leader || r.CurrentTerm() != term) {
		return raft.ErrNotLeader
	}
	return nil
}

// guarded is a pipeline that resizes requests, and sends only what maySend allows.
type guarded struct {
	raft.AppendPipeline
	transport *Transport
	peer      raft.ServerID
}

func (p guarded) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.transport.resize(p.peer, q)
	if err := p.transport.maySend(p.peer, q); err != nil {
		return nil, err
	}
	return p.AppendPipeline.AppendEntries(q, r)
}

// AppendEntries implements raft.Transport.
func (t *Transport) AppendEntries(id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	if isHeartbeat(q) {
		if err := t.maySend(id, q); err != nil {
			return err
		}
		return t.heartbeat(id, a, q, r)
	}
	t.awaitReturn(id, q.Term)
	t.resize(id, q)
	if err := t.maySend(id, q); err != nil {
		return err
	}
	if err := t.NetworkTransport.AppendEntries(id, t.target(id, a), q, r); err != nil {
		t.progress.failed(id, err)
		t.news.failed(id)
		return err
	}
	t.progress.Appended(id, q, r.Success)
	paceRefusal(q, r)
	return nil
}

// RequestVote implements raft.Transport.
func (t *Transport) RequestVote(id raft.ServerID, a raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	return retryVote(func() error { return t.NetworkTransport.RequestVote(id, t.target(id, a), q, r) })
}

// standBack is the time for which a server lets others stand for election after its log has refused
// entries. A leader whose write fails is the first to miss a leader, and would win again and again.
const standBack = 3 * time.Second

// RequestPreVote implements raft.Transport.
func (t *Transport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, q *raft.RequestPreVoteRequest, r *raft.RequestPreVoteResponse) error {
	if at := t.refused.Load(); at != nil && time.Since(*at) < standBack {
		r.Term, r.Granted = q.Term, false
		return nil
	}
	return retryVote(func() error { return t.NetworkTransport.RequestPreVote(id, t.target(id, a), q, r) })
}

// InstallSnapshot implements raft.Transport.
func (t *Transport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, q *raft.InstallSnapshotRequest, r *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := leadsIn(t.requests.owner.Load(), q.Term); err != nil {
		return err
	}
	end := Mark{Term: q.Term, Index: q.LastLogIndex}
	t.progress.beginSnapshot(id, end)
	defer t.progress.Installing(id)()
	err := t.NetworkTransport.InstallSnapshot(id, t.target(id, a), q, r, data)
	t.progress.endSnapshot(id, err == nil && r.Success)
	if err != nil {
		t.progress.failed(id, err)
		return err
	}
	t.progress.Ended(id, end, r.Success)
	return nil
}

// TimeoutNow implements raft.Transport.
func (t *Transport) TimeoutNow(id raft.ServerID, a raft.ServerAddress, q *raft.TimeoutNowRequest, r *raft.TimeoutNowResponse) error {
	if owner := t.requests.owner.Load(); owner != nil && owner.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	return t.NetworkTransport.TimeoutNow(id, t.target(id, a), q, r)
}
