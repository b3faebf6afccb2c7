package watch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

const (
	// quorumPatience is the time for which calls to a voter on a LAN must have failed before it counts as
	// missing. A higher value rides out longer pauses of a busy machine, but writes without a quorum wait
	// longer for their error.
	quorumPatience = time.Second
	// reconnectGrace is the time for which errors are still expected from a member that is back from an
	// announced stop, or reachable again. They come from connections to its previous process, or from a
	// log that is behind.
	reconnectGrace = 5 * time.Second
)

// Reach tracks which other members are reachable, based on this node's own calls. It is safe for
// concurrent use.
type Reach struct {
	kick      chan struct{} // signals that the members should be probed now
	suspected atomic.Bool   // a call to the leader has failed, and none has succeeded since
	Cut       atomic.Bool   // this node leads, and heartbeats to so many voters fail that no majority is left

	mu         sync.Mutex
	peers      map[string]*Peer // by server id
	quorum     quorum
	heartbeats map[raft.ServerID]bool // members to which this leader's heartbeats fail
	silences   map[raft.ServerID]silence
}

// silence records for how long a member had not responded to any Raft request when a heartbeat to it failed.
type silence struct {
	length time.Duration
	seen   time.Time
}

// Peer holds this node's observations of one member.
type Peer struct {
	Applied uint64
	Report  health.Report // the member's last health report
	// wasBlocked is PollMessage.WasBlocked of the member's last response.
	wasBlocked bool
	Failing    time.Time     // time of the first of the consecutive failures; zero if there are none
	Failures   int           // number of consecutive failed calls
	Missed     uint64        // calls without a response since this node was started
	Answered   bool          // the last call got a response
	Ever       bool          // any call has got a response since this node started
	warned     bool          // this node has logged that the member does not respond
	Again      time.Time     // when the member last began to respond again after failed calls
	left       time.Time     // when the member announced its shutdown; zero if it has not, or is back
	Back       time.Time     // when the member came back after an announced shutdown
	ahead      time.Duration // how far the member's clock is ahead of this node's, if that has been measured
	clock      bool
	leader     string // server id of the leader that the member named in its last response
	term       uint64
	// rejected says why the handshake of this node's last call to the member failed, or is "". rejects says the same
	// for the member's last call to this node, as the member has reported it.
	rejected, rejects string
	links             *linkReport // from the member's last response; nil if it has reported no broken link
}

// quorum is a context that is cancelled when this node can no longer reach a majority of the voters.
type quorum struct {
	context.Context
	lose context.CancelFunc
}

// recordHeartbeat records whether heartbeats to a member arrive.
func (r *Reach) recordHeartbeat(id raft.ServerID, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ok {
		delete(r.heartbeats, id)
	} else {
		r.heartbeats[id] = true
	}
}

// failsHeartbeat reports whether heartbeats to a member fail.
func (r *Reach) failsHeartbeat(id raft.ServerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.heartbeats[id]
}

// resetHeartbeats forgets the failed heartbeats of an earlier leadership.
func (r *Reach) resetHeartbeats() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.heartbeats)
	clear(r.silences)
	r.Cut.Store(false)
}

// Announced records that a member is stopping or has started, and reports whether its state has changed.
func (r *Reach) Announced(id string, stopping bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.peerLocked(id)
	was := !p.left.IsZero()
	switch {
	case stopping:
		p.left = time.Now()
	case was:
		p.left, p.Back = time.Time{}, time.Now()
	}
	return was != stopping
}

// IsAway reports whether a member has announced that it stops and is not back.
func (r *Reach) IsAway(id string) bool {
	p := r.Peer(id)
	return !p.left.IsZero()
}

// isLeaving reports whether a member has announced its shutdown and is still down, or has only just come back.
// Failed calls to such a member are expected.
func (r *Reach) isLeaving(id string) bool {
	p := r.Peer(id)
	return !p.left.IsZero() || time.Since(p.Back) < reconnectGrace
}

// peerLocked returns the entry of a member, which it creates if necessary. The caller holds r.mu.
func (r *Reach) peerLocked(id string) *Peer {
	if r.peers[id] == nil {
		r.peers[id] = &Peer{}
	}
	return r.peers[id]
}

// Peer returns a copy of this node's observations of a member.
func (r *Reach) Peer(id string) Peer {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.peers[id]; p != nil {
		return *p
	}
	return Peer{}
}

// ChangePeer calls change with the observations of a member, under the lock.
func (r *Reach) ChangePeer(id string, change func(*Peer)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(r.peerLocked(id))
}

// Note records the outcome of a call to the member id that began at start. If the call succeeded (ok), it also
// records the applied log index and the health report from the response.
func (r *Reach) Note(id string, ok bool, applied uint64, report health.Report, start time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.peerLocked(id)
	p.Answered = ok
	if !ok {
		p.Missed++
		if p.Failures++; p.Failing.IsZero() {
			p.Failing = start
		}
		return
	}
	if p.Failures > 0 {
		p.Again = time.Now()
	}
	if !p.left.IsZero() && start.After(p.left) {
		p.left, p.Back = time.Time{}, time.Now()
	}
	p.Ever, p.Applied, p.Report, p.Failures, p.Failing = true, applied, report, 0, time.Time{}
	delete(r.heartbeats, raft.ServerID(id))
}

// forgetFailures clears the recorded outcome of the last calls to all members. A follower stops probing the members
// once it has a working leader, so these records would go stale.
func (r *Reach) forgetFailures() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		p.Failing, p.Failures, p.Answered = time.Time{}, 0, false
	}
}

// suspectLeader starts probing the members, because a call to the leader got no response.
func (r *Reach) suspectLeader() {
	r.suspected.Store(true)
	r.Wake()
}

// Wake starts a probe of the members at once.
func (r *Reach) Wake() {
	select {
	case r.kick <- struct{}{}:
	default:
	}
}

// Enough returns a context that stays alive while waiting for a leader makes sense. It is cancelled when a
// majority of the voters is unreachable, or when this node is cut off from the leader.
func (r *Reach) Enough() context.Context {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quorum
}

// setQuorum records whether a leader can be expected, which needs a reachable majority of the voters. If has is
// false, it cancels the context that Enough returns, so commands stop waiting for a leader.
func (r *Reach) setQuorum(has bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if has == (r.quorum.Err() == nil) {
		return
	}
	if has {
		r.quorum = newQuorum()
	} else {
		r.quorum.lose()
	}
}

// isRecovering reports whether a member does not respond, or has only just begun to respond again.
func (r *Reach) isRecovering(id string) bool {
	p := r.Peer(id)
	return p.Failures > 0 || time.Since(p.Again) < reconnectGrace
}

// newReach returns a reachability tracker with no observations. It starts by assuming that a majority of the voters
// is reachable.
func newReach() *Reach {
	return &Reach{
		kick: make(chan struct{}, 1), peers: map[string]*Peer{}, quorum: newQuorum(),
		heartbeats: map[raft.ServerID]bool{}, silences: map[raft.ServerID]silence{},
	}
}

// isMissing reports whether writes should no longer wait for a voter, because it does not respond.
func (w *Watcher) isMissing(id string) bool {
	p := w.Peer(id)
	return p.Failures > 1 && time.Since(p.Failing) >= w.TimeFor(id, quorumPatience)
}

func newQuorum() quorum {
	ctx, lose := context.WithCancel(context.Background())
	return quorum{ctx, lose}
}
