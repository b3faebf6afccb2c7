package watch

import (
	"time"

	"github.com/hashicorp/raft"
)

// silenceExpiry is the time for which a failed heartbeat marks a voter as unreachable. Raft reports each further
// failure, but it reports the recovery only once, and that event may be dropped.
const silenceExpiry = time.Minute

// watchHeartbeats tracks which voters the leader's heartbeats fail to reach. While the heartbeats reach no
// majority, the leader appends no commands. It can then tell clients for certain that their commands had no
// effect, whereas a later leader might still commit an appended command.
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
				w.recordHeartbeat(e.PeerID, false)
				w.noteSilence(e.PeerID, time.Since(e.LastContact))
			case raft.ResumedHeartbeatObservation:
				w.recordHeartbeat(e.PeerID, true)
				w.noteSilence(e.PeerID, 0)
			}
			w.updateCut()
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

// silentFor returns for how long a member has certainly acknowledged neither entries nor heartbeats of this leader.
func (r *Reach) silentFor(id raft.ServerID) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.silences[id]; time.Since(s.seen) < silenceExpiry {
		return s.length
	}
	return 0
}

// lostConnection counts a lost connection to a server as a failed heartbeat, until a heartbeat or a poll
// succeeds.
func (w *Watcher) lostConnection(serverID string) {
	if w.IsLeader() {
		w.recordHeartbeat(raft.ServerID(serverID), false)
		w.updateCut()
	}
}

// updateCut records in w.Cut whether this leader is cut off: its heartbeats reach no majority of the voters. A
// response to one of this node's own status polls counts as a heartbeat too, because Raft may drop the event that
// reports a voter's recovery.
func (w *Watcher) updateCut() {
	voters, have := w.VotersThat(func(id string) bool { return !w.failsHeartbeat(raft.ServerID(id)) })
	cut := voters > 0 && have <= voters/2
	switch was := w.Cut.Swap(cut); {
	case was && !cut:
		w.Leadership.WakeAll()
	case cut && !was:
		w.Wake() // probe the members at once, to learn whether the majority is really lost
	}
}
