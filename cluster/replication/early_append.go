package replication

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// earlyAppends sends new entries to the followers while the leader writes them to its own log, so that
// all disks work at the same time (section 10.2.1 of Diego Ongaro's thesis on Raft). Raft v1.7.3 writes
// first and sends afterwards.
//
// Raft does not notice. When its own write is over, it asks each pipeline to send the entries. The pipeline
// then leaves them out, and lets the response of the follower through. So before the leader has an entry
// on disk, Raft counts neither the leader nor a follower for it, and commits and applies nothing.
type earlyAppends struct {
	raft *atomic.Pointer[raft.Raft]
	// stuck reports whether this node's log write or state machine hangs. While it does, the leader sends nothing.
	stuck func() bool

	mu        sync.Mutex
	pipelines map[*earlyPipeline]struct{}
}

func newEarlyAppends(r *atomic.Pointer[raft.Raft], stuck func() bool) *earlyAppends {
	return &earlyAppends{raft: r, stuck: stuck, pipelines: map[*earlyPipeline]struct{}{}}
}

// offerEntries offers new log entries to the replication pipelines of all followers, so that they are sent while
// the leader writes them to its own log. Raft's main goroutine calls it before that write, and the entries must not
// change afterwards. It does not wait for any peer.
//
// Only commands are sent early, not membership changes: Raft adopts a new membership only after it has written it.
func (e *earlyAppends) offerEntries(entries []*raft.Log) {
	r := e.raft.Load()
	if r == nil || r.State() != raft.Leader || e.stuck() || slices.ContainsFunc(entries, func(l *raft.Log) bool { return l.Type != raft.LogCommand }) {
		return
	}
	q := &raft.AppendEntriesRequest{Term: r.CurrentTerm(), Entries: entries}
	e.mu.Lock()
	defer e.mu.Unlock()
	for p := range e.pipelines {
		select {
		case p.offers <- q:
		// The peer's queue is full, so skip it. It gets the entries later, through Raft's normal replication.
		default:
		}
	}
}

// wrapPipeline returns inner as a pipeline that also sends entries early.
func (e *earlyAppends) wrapPipeline(inner raft.AppendPipeline) raft.AppendPipeline {
	p := &earlyPipeline{
		AppendPipeline: inner, raft: e.raft, offers: make(chan *raft.AppendEntriesRequest, 1), responses: make(chan raft.AppendFuture),
		asked: make(chan struct{}, 1), committed: make(chan struct{}, 1), done: make(chan struct{}), sending: make(chan struct{}, 1),
	}
	p.leave = sync.OnceFunc(func() {
		close(p.done)
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.pipelines, p)
	})
	p.running.Go(p.sendOffers)
	p.running.Go(p.passResponses)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.pipelines[p] = struct{}{}
	return p
}

// earlyPipeline replicates the log to one follower during one term of the leader. It wraps Raft's pipeline, and
// also sends entries early: while the leader is still writing them to its own log. It sends commits early too.
type earlyPipeline struct {
	raft.AppendPipeline
	raft      *atomic.Pointer[raft.Raft]
	offers    chan *raft.AppendEntriesRequest // entries to send while the leader still writes them to its own log
	responses chan raft.AppendFuture
	asked     chan struct{} // signals that Raft has asked to send further entries to the follower
	committed chan struct{} // signals that the follower may lack the commit index
	reached   atomic.Uint64 // highest log index that Raft has asked to send, and so has written locally
	done      chan struct{}
	leave     func()
	running   sync.WaitGroup

	// sending is a lock that is held while a request is sent, which may block on the peer. It is a channel, because a
	// goroutine that waits for a sync.Mutex stops the virtual clock of the simulated clusters in test/world.
	sending chan struct{}
	last    *raft.AppendEntriesRequest // the last request sent; guarded by the lock p.sending
}

// lastIndex returns the index up to which a peer has the leader's log if it accepts a request.
func lastIndex(q *raft.AppendEntriesRequest) uint64 { return q.PrevLogEntry + uint64(len(q.Entries)) }

// AppendEntries implements raft.AppendPipeline. If the entries were already sent while the leader wrote them to its
// own log, it sends nothing and returns a nil future. That is safe, because Raft reads responses only from
// Consumer.
func (p *earlyPipeline) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.reached.Store(max(p.reached.Load(), lastIndex(q)))
	select {
	case p.asked <- struct{}{}:
	default:
	}
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	if len(q.Entries) > 0 && p.last != nil && lastIndex(q) <= lastIndex(p.last) {
		return nil, nil //nolint:nilnil // the only caller ignores the future
	}
	if len(q.Entries) > 0 {
		p.offerCommit() // the other voters may have committed the entries since Raft built the request
	}
	return p.sendRequest(q, r)
}

// sendRequest sends an AppendEntries request to the follower. The caller must hold the lock p.sending.
func (p *earlyPipeline) sendRequest(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f, err := p.AppendPipeline.AppendEntries(q, r)
	if err == nil && (p.last == nil || lastIndex(q) >= lastIndex(p.last)) {
		p.last = q
	}
	return f, err
}

// sendOffers sends the entries that the leader is still writing to its own log, and new commit indexes, until
// the pipeline is closed.
func (p *earlyPipeline) sendOffers() {
	for {
		select {
		case q := <-p.offers:
			p.sendEarly(*q)
		case <-p.committed:
			p.sendCommit()
		case <-p.done:
			return
		}
	}
}

// sendEarly sends entries that the leader is still writing to its own log, if they directly follow the last sent
// entry.
func (p *earlyPipeline) sendEarly(q raft.AppendEntriesRequest) {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	if p.last != nil && p.last.Term == q.Term && lastIndex(p.last)+1 == q.Entries[0].Index {
		p.sendAfterLast(q)
	}
}

// sendAfterLast sends the current commit index, with the entries of q, which must directly follow the last sent
// entry. If sending fails, it closes the pipeline, so that Raft sees the failure at its next request. The caller must
// hold the lock p.sending.
func (p *earlyPipeline) sendAfterLast(q raft.AppendEntriesRequest) {
	r := p.raft.Load()
	q.LeaderCommitIndex = r.CommitIndex() // before the check, so that it is not the commit index of a later leader
	if leadsIn(r, q.Term) != nil {
		return
	}
	q.RPCHeader, q.Leader = p.last.RPCHeader, p.last.Leader //nolint:staticcheck // Raft sets both, for old members
	q.PrevLogEntry, q.PrevLogTerm = lastIndex(p.last), p.last.PrevLogTerm
	if k := len(p.last.Entries); k > 0 {
		q.PrevLogTerm = p.last.Entries[k-1].Term
	}
	if _, err := p.sendRequest(&q, &raft.AppendEntriesResponse{}); err != nil {
		_ = p.AppendPipeline.Close()
	}
}

// passResponses passes the peer's responses to Raft, until the pipeline is closed. It holds back a response for
// entries that were sent early until Raft has asked to send them.
func (p *earlyPipeline) passResponses() {
	var held []raft.AppendFuture
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			held = append(held, f)
		case <-p.asked:
		case <-p.done:
			return
		}
		for len(held) > 0 && lastIndex(held[0].Request()) <= p.reached.Load() {
			select {
			case p.responses <- held[0]:
				held = held[1:]
			case <-p.done:
				return
			}
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *earlyPipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// Close implements raft.AppendPipeline. It may be called several times.
func (p *earlyPipeline) Close() error {
	err := p.AppendPipeline.Close()
	p.leave()
	p.running.Wait()
	return err
}
