package replication

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Mark is a position in the log that a server has acknowledged to the leader of a term: all entries up to the
// index are on that server's disk. Within one term it only grows, but the leader of a later term may remove
// uncommitted entries.
type Mark struct {
	Term  uint64 `json:"term"` // the leader's term, which may be later than the term of the entry
	Index uint64 `json:"index"`
}

// String describes the mark for messages.
func (m Mark) String() string {
	return fmt.Sprintf("entries up to index %d in term %d", m.Index, m.Term)
}

// Before reports whether m is earlier than o.
func (m Mark) Before(o Mark) bool {
	return m.Term < o.Term || (m.Term == o.Term && m.Index < o.Index)
}

// Progress tracks this node's replication to the other members while it is the leader.
type Progress struct {
	mu    sync.Mutex
	peers map[raft.ServerID]*Peer
}

// Peer holds the progress of the replication to one member.
type Peer struct {
	// Match marks the last entry that the member has acknowledged.
	Match Mark
	// Answered is the time at which a replication request, other than a heartbeat, last succeeded or failed.
	Answered time.Time
	// Sending is the number of snapshots in flight to the member.
	Sending int
	// Snapshots is the number of snapshots that the member has installed since it last had all committed entries.
	Snapshots int
	// Failure is the error of the last request if it got no response; empty if it got one, even a refusal.
	Failure   string
	catchUp   catchUp
	pipelines map[*pipeline]struct{}

	failures int       // number of consecutive requests that got no response
	lastLog  uint64    // the member's last index, from its response to a heartbeat
	reached  time.Time // when lastLog last changed, or the member last responded to another request
}

// NewProgress returns an empty Progress. It is safe for concurrent use.
func NewProgress() *Progress { return &Progress{peers: map[raft.ServerID]*Peer{}} }

// peerLocked returns the progress of a peer, which it creates if necessary. The caller holds p.mu.
func (p *Progress) peerLocked(id raft.ServerID) *Peer {
	if p.peers[id] == nil {
		p.peers[id] = &Peer{pipelines: map[*pipeline]struct{}{}}
	}
	return p.peers[id]
}

// Get returns a copy of a peer's progress.
func (p *Progress) Get(id raft.ServerID) Peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.peers[id]; known != nil {
		return *known
	}
	return Peer{}
}

// Marks returns the last log position that each peer has acknowledged, by server id. It omits peers that have
// acknowledged nothing.
func (p *Progress) Marks() map[string]Mark {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := make(map[string]Mark, len(p.peers))
	for id, known := range p.peers {
		if known.Match.Index > 0 {
			all[string(id)] = known.Match
		}
	}
	return all
}

// isHeartbeat reports whether a request has neither entries nor a position in the log.
func isHeartbeat(q *raft.AppendEntriesRequest) bool {
	return q.PrevLogEntry == 0 && len(q.Entries) == 0
}

// Appended records whether a peer has accepted the AppendEntries request q, and so how much of the log it has. It
// ignores heartbeats.
func (p *Progress) Appended(id raft.ServerID, q *raft.AppendEntriesRequest, succeeded bool) {
	if isHeartbeat(q) {
		return
	}
	m := Mark{Term: q.Term, Index: q.PrevLogEntry}
	if k := len(q.Entries); k > 0 {
		m.Index = q.Entries[k-1].Index
	}
	p.changePeer(id, func(known *Peer) {
		known.recordOutcome(m, succeeded)
		if succeeded {
			known.recordAccepted(q)
		}
	})
}

// recordFailure notes a request that got no response.
func (p *Progress) recordFailure(id raft.ServerID, err error) {
	p.changePeer(id, func(known *Peer) {
		known.Answered, known.Failure = time.Now(), err.Error()
		known.failures++
		if errors.Is(err, errNoHeartbeats) {
			known.failures = 0
		}
	})
}

func (p *Progress) changePeer(id raft.ServerID, change func(*Peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(p.peerLocked(id))
}

// Ended records a peer's response to a replication request. If the request has succeeded, the peer has the log up
// to the position m.
func (p *Progress) Ended(id raft.ServerID, m Mark, succeeded bool) {
	p.changePeer(id, func(known *Peer) { known.recordOutcome(m, succeeded) })
}

func (known *Peer) recordOutcome(m Mark, succeeded bool) {
	known.Answered, known.Failure = time.Now(), ""
	known.reached, known.failures = known.Answered, 0
	if succeeded && known.Match.Before(m) {
		known.Match = m
	}
}

// Installing records that a snapshot is being sent to a peer. Call the returned function when the transfer is
// over.
func (p *Progress) Installing(id raft.ServerID) (end func()) {
	p.changePeer(id, func(known *Peer) { known.Sending++ })
	return func() { p.changePeer(id, func(known *Peer) { known.Sending-- }) }
}

// Pipelined wraps Raft's replication pipeline to a peer, so that Progress records the peer's responses and can
// close the pipeline (Cut).
func (p *Progress) Pipelined(id raft.ServerID, inner raft.AppendPipeline) raft.AppendPipeline {
	answered := func(f raft.AppendFuture) {
		if err := f.Error(); err != nil {
			p.recordFailure(id, err)
			return
		}
		p.Appended(id, f.Request(), wasAccepted(f))
	}
	w := newPipeline(inner, answered, func(w *pipeline) {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.peerLocked(id).pipelines, w)
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.peerLocked(id).pipelines[w] = struct{}{}
	return w
}

// Cut ends all pipelines to a peer: Raft then continues with single requests on another connection.
func (p *Progress) Cut(id raft.ServerID) {
	p.mu.Lock()
	open := maps.Clone(p.peerLocked(id).pipelines)
	p.mu.Unlock()
	for w := range open {
		_ = w.cut()
	}
}

// CutAll closes the replication pipelines to all peers. Shutdown needs that, because Raft cannot stop while one of
// its goroutines is blocked in a pipeline.
func (p *Progress) CutAll() {
	p.mu.Lock()
	peers := slices.Collect(maps.Keys(p.peers))
	p.mu.Unlock()
	for _, id := range peers {
		p.Cut(id)
	}
}
