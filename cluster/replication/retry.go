package replication

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// After each failed request, Raft doubles its pause before the next one, up to ten seconds. Successful
// heartbeats do not shorten that pause. A voter that has recovered would lag for that long, and writes that
// need it would wait. So this file keeps Raft from seeing a long series of failures.

const (
	// absencePoll is the interval at which a request for an absent peer checks whether the peer is back.
	absencePoll = 50 * time.Millisecond
	// refusalPause is the pause after a request whose entries a peer could not store.
	refusalPause = 250 * time.Millisecond
)

var errNoHeartbeats = errors.New("it does not answer heartbeats")

// noteHeartbeat records whether a peer has responded to a heartbeat.
func (t *Transport) noteHeartbeat(peer raft.ServerID, term uint64, answered bool) {
	if answered {
		t.absent.Delete(peer)
		return
	}
	if before, _ := t.absent.Swap(peer, term); before != term {
		// The peer has just stopped responding. Close the pipelined replication streams to it, because a large
		// request in flight on one of them would take long to time out.
		t.progress.Cut(peer)
		t.progress.changePeer(peer, func(known *Peer) { known.Snapshots = 0 })
	}
}

// awaitReturn blocks while a peer does not respond to heartbeats. It returns early if this server is no longer the
// leader in term, or if the peer is no longer a member.
func (t *Transport) awaitReturn(peer raft.ServerID, term uint64) {
	for r := t.requests.owner.Load(); r != nil && r.State() == raft.Leader && r.CurrentTerm() == term; time.Sleep(absencePoll) {
		if in, _ := t.absent.Load(peer); in != term {
			return
		}
		if !slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == peer }) {
			return
		}
		// Record that the peer is at fault. Otherwise the stalled replication could be blamed on this leader, and
		// cause a leadership transfer that would not help.
		t.progress.recordFailure(peer, errNoHeartbeats)
	}
}

// paceRefusal sleeps for refusalPause if a follower could not store the entries of an append request. It then marks
// the response so that Raft retries at once, instead of backing off exponentially.
func paceRefusal(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) {
	if !r.Success && !r.NoRetryBackoff && r.Term <= q.Term {
		time.Sleep(refusalPause)
		r.NoRetryBackoff = true
	}
}
