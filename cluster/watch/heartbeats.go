package watch

import (
	"time"

	"github.com/hashicorp/raft"
)

// silenceExpiry is the time for which a failed heartbeat counts as evidence. Raft reports each further
// failure, but it reports the recovery only once, and that event may be dropped.
const silenceExpiry = time.Minute

// watchHeartbeats follows which voters the leader's heartbeats do not reach. While those that they
// reach are no majority, the dispatcher appends nothing: what is not in the log yet can be refused
// for sure once the leadership is lost, what is in it may still be committed by a later leader.
func (w *Watcher) watchHeartbeats() {
	events := make(chan raft.Observation, 64)
	observer := raft.NewObserver(events, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.FailedHeartbeatObservation, raft.ResumedHeartbeatObservation:
			return true
		}
		return false
	})
	r := w.Raft()
	r.RegisterObserver(observer)
	defer r.DeregisterObserver(observer)
	for {
		select {
		case o := <-events:
			switch e := o.Data.(type) {
			case raft.FailedHeartbeatObservation:
				w.heartbeat(e.PeerID, false)
				w.noteSilence(e.PeerID, time.Since(e.LastContact))
			case raft.ResumedHeartbeatObservation:
				w.heartbeat(e.PeerID, true)
				w.noteSilence(e.PeerID, 0)
			}
			w.weighHeartbeats()
		case <-w.Ctx.Done():
			return
		}
	}
}

func (r *Reach) noteSilence(id raft.ServerID, length time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.silences[id] = silence{length, time.Now()}
}

// silentFor returns for how long a member has surely acknowledged neither entries nor heartbeats of this leader.
func (r *Reach) silentFor(id raft.ServerID) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.silences[id]; time.Since(s.seen) < silenceExpiry {
		return s.length
	}
	return 0
}

// lostConnection counts the end of a connection to a server as a heartbeat that failed, until one
// or a poll is answered.
func (w *Watcher) lostConnection(serverID string) {
	if w.IsLeader() {
		w.heartbeat(raft.ServerID(serverID), false)
		w.weighHeartbeats()
	}
}

// weighHeartbeats takes over whether heartbeats reach a majority. Events may be dropped when there
// are many: the answer to the next poll counts as a heartbeat too.
func (w *Watcher) weighHeartbeats() {
	voters, have := w.VotersThat(func(id string) bool { return !w.failsHeartbeat(raft.ServerID(id)) })
	cut := voters > 0 && have <= voters/2
	switch was := w.Cut.Swap(cut); {
	case was && !cut:
		w.Leadership.WakeAll()
	case cut && !was:
		w.Wake() // to find out at once
	}
}
