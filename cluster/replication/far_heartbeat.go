package replication

import (
	"time"

	"github.com/hashicorp/raft"
)

// A Raft leader steps down if a majority does not respond within its lease, a timeout that cannot change at run
// time. Raft also sends the next heartbeat only after the response to the last one. With a round-trip time of 400
// ms, a heartbeat and the pause after it outlast the lease, and a new connection takes four times as long. So for a
// distant peer, the transport reports success to Raft while a heartbeat is in flight and not overdue. That extends
// the lease by some round trips.
//
// No guarantee depends on the lease: reads confirm the leadership with calls of their own.

const (
	// beatRoundTrips is the number of round trips that a heartbeat may take, including the handshakes of a new connection.
	beatRoundTrips = 6
	// nearRoundTrip is the longest round-trip time at which a peer counts as near: a heartbeat, even on a new
	// connection, then returns before the Raft leader's lease expires.
	nearRoundTrip = 20 * time.Millisecond
)

// beat is a heartbeat in flight.
type beat struct {
	term     uint64
	sent     time.Time
	done     chan struct{} // closed when response and err are set
	response raft.AppendEntriesResponse
	err      error
}

// appendHeartbeat sends a heartbeat. For a distant peer, it reports success while the heartbeat is in flight and
// not overdue. Raft makes one call per peer at a time.
func (t *Transport) appendHeartbeat(id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	roundTrip := t.roundTrip(id)
	stored, _ := t.beats.Load(id)
	if last, _ := stored.(*beat); last != nil && last.term == q.Term {
		if last.isPending() && time.Since(last.sent) < beatRoundTrips*roundTrip {
			*r = raft.AppendEntriesResponse{Term: q.Term, Success: true}
			return nil
		}
		<-last.done
		t.beats.CompareAndDelete(id, last)
		if *r = last.response; last.err != nil || !r.Success {
			return last.err
		}
	}
	if term, _ := t.absent.Load(id); roundTrip <= nearRoundTrip || term == q.Term {
		return t.sendHeartbeat(id, a, q, r)
	}
	next, own := &beat{term: q.Term, sent: time.Now(), done: make(chan struct{})}, *q
	t.beats.Store(id, next)
	go func() {
		defer close(next.done)
		next.err = t.sendHeartbeat(id, a, &own, &next.response)
	}()
	*r = raft.AppendEntriesResponse{Term: q.Term, Success: true}
	return nil
}

func (b *beat) isPending() bool {
	select {
	case <-b.done:
		return false
	default:
		return true
	}
}

// sendHeartbeat sends a heartbeat and waits for the response.
func (t *Transport) sendHeartbeat(id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	err := t.NetworkTransport.AppendEntries(id, t.dialTarget(id, a), q, r)
	// A higher term means that this leader must step down. Raft ignores it in a heartbeat's response, but not in the
	// response to an append. So make the replication pipeline send an append at once, as it does after a failure.
	if err != nil || r.Term > q.Term {
		t.news.recordFailure(id)
	}
	if err == nil {
		t.progress.recordLastLog(id, r.LastLog)
	}
	t.noteHeartbeat(id, q.Term, err == nil)
	return err
}

// roundTrip returns the measured round-trip time to a peer, or 0.
func (t *Transport) roundTrip(id raft.ServerID) time.Duration {
	if t.hooks.RoundTrip == nil {
		return 0
	}
	return t.hooks.RoundTrip(string(id))
}
