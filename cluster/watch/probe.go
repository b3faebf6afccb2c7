package watch

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
)

// probePause is the interval at which a node without a responding leader polls the other members.
const probePause = 200 * time.Millisecond

// watchReach probes the members while this node has no leader that responds, until the node ends.
func (w *Watcher) watchReach() {
	var loss quorumLoss
	var cause diagnosis
	for w.Ctx.Err() == nil {
		v := w.Leadership.Get()
		if (v.Leading && !w.Cut.Load()) || (!v.Leading && v.LeaderAddr != "" && !w.suspected.Load()) {
			if !v.Leading {
				w.forgetFailures()
			}
			w.endDiagnosis(&cause)
			w.logQuorum(true, &loss)
			w.setQuorum(true)
			w.checkLeader(v)
			continue
		}
		if v.LeaderID != "" && w.trackFault(&cause, w.presentFault(v, true)) {
			// This node refuses writes while it cannot reach the leader. Now there is another leader, or the reason
			// why it is unreachable has changed. So accept writes again without waiting for the next probe, unless
			// a majority of voters is unreachable.
			w.setQuorum(!loss.lost)
		}
		if w.Probe() {
			w.suspected.Store(false)
		}
		// If this node is the leader, recheck whether it can reach a majority of voters. Polling the other members
		// (Probe) normally triggers that check, but not if there is no other member.
		w.updateCut()
		has := w.hasQuorum()
		refuses := w.updateDiagnosis(&cause, has)
		w.setQuorum(has && !refuses)
		w.logQuorum(has, &loss)
		if !has && cause.kind == noFault {
			w.warnQuorum(&loss)
		}
		pause := probePause
		if !has || refuses {
			pause = w.Config.PollInterval
		}
		w.Sleep(pause, v.Changed)
	}
}

// checkLeader waits until the leadership changes, the watcher is woken, or two poll intervals pass. In the last
// case, a follower polls its leader, and starts to probe all members if the call fails. Receiving heartbeats is not
// enough: they arrive on connections that the leader dialled, so they do not prove that this node can reach the
// leader to forward a write.
func (w *Watcher) checkLeader(v core.View) {
	timer := time.NewTimer(w.pollIntervals(2))
	defer timer.Stop()
	select {
	case <-v.Changed:
	case <-w.kick:
	case <-w.Ctx.Done():
	case <-timer.C:
		if v.Leading || w.AddressOf(v.LeaderID) == "" {
			return
		}
		if _, ok := w.callPoll(v.Epoch, raft.Server{ID: raft.ServerID(v.LeaderID)}, nil, core.AskTime); !ok {
			w.Suspect(v)
		}
	}
}

// Suspect tells the watcher that a call to the leader named in v got no response. If the leadership has not changed
// since v was taken, this node starts to probe all members.
func (w *Watcher) Suspect(v core.View) {
	if v.Epoch.Err() == nil {
		w.suspectLeader()
	}
}

// Probe polls all other members at once, and reports whether the leader has responded.
func (w *Watcher) Probe() (leaderAnswers bool) {
	leader := w.Leadership.Get().LeaderID
	var answers atomic.Bool
	var asking sync.WaitGroup
	for _, s := range w.Others() {
		asking.Go(func() {
			limit := core.ProbeTime
			if string(s.ID) == leader && w.Peer(leader).Failures > 1 {
				// The leader has failed to respond to several polls. Use a longer timeout than for other members, so that a
				// leader that is only busy is not reported as unreachable.
				limit = core.AskTime
			}
			if _, ok := w.callPoll(w.Ctx, s, nil, limit); ok && string(s.ID) == leader {
				answers.Store(true)
			}
		})
	}
	asking.Wait()
	return answers.Load()
}

// warnMissing warns once if this leader cannot reach a voter, unless the voter has announced that
// it stops or may still be starting.
func (w *Watcher) warnMissing(s raft.Server) {
	if s.Suffrage != raft.Voter {
		return
	}
	quiet := w.IsAway(string(s.ID)) || w.notHereYet(string(s.ID))
	missing := w.isMissing(string(s.ID))
	var since time.Time
	var warned, now bool
	w.ChangePeer(string(s.ID), func(p *Peer) {
		since, warned = p.Failing, p.warned
		p.warned = warned && p.Failures > 0 || missing && !quiet
		now = p.warned
	})
	switch {
	case now && !warned:
		details := []any{"member", s.ID, "address", s.Address, "since", since}
		if fault := w.Peer(string(s.ID)).rejected; fault != "" {
			details = append(details, "error", fault)
		}
		w.Log.Warn(core.NameOf(string(s.ID))+" cannot be reached", details...)
	case warned && !now:
		w.Log.Info(core.NameOf(string(s.ID))+" can be reached again", "member", s.ID)
	}
}

// notHereYet reports whether a member may still be starting: this node started a moment ago and has
// had no response from it yet.
func (w *Watcher) notHereYet(id string) bool {
	return !w.Peer(id).Ever && w.justStarted()
}
