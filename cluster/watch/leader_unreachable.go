package watch

import (
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// unreachableAlarmPolls is the time that a member must have reported that it cannot dial the leader before the alarm begins,
// in multiples of Config.PollInterval: 3 s. The reports of the others arrive meanwhile, and may lead to a transfer instead.
const unreachableAlarmPolls = 6

// cannotDialLeader reports whether a member has told this leader, in its last answer, that it cannot dial it.
func (w *Watcher) cannotDialLeader(id string) bool {
	return w.Polls.Get(id).OK && w.Peer(id).Report.CannotDial == w.ServerID()
}

// weighUnreachable acts on members that cannot dial this leader, and therefore cannot forward writes. If the voters that
// can are no majority, a voter that is connected with a majority takes over. Otherwise each such member has an alarm.
func (t *Term) weighUnreachable() {
	w, all := t.w, t.w.Members()
	reporting, dialling := 0, 0
	for _, s := range all {
		switch {
		case s.Voter && w.cannotDialLeader(s.ID):
			reporting++
		case s.Voter && s.Answers():
			dialling++
		}
	}
	needed := voters.CountOf(all).Needed()
	if candidates := w.successors(all); reporting > 0 && dialling < needed && len(candidates) > 0 && t.mayTransfer(forUnreachable) {
		survey := t.survey(all)
		if next, found := survey.best(candidates, needed); found && survey.connected(w.ServerID()) < needed {
			w.Log.Warn("another voter is to lead", "to", next.ID,
				"why", "a majority of the voters cannot reach this node at "+w.Config.ClusterAdvertise)
			t.transfer(forUnreachable, next.ID, w.polls(unreachablePausePolls))
		}
	}
	for _, s := range all {
		t.noteUnreachable(s)
	}
}

// noteUnreachable raises or clears the alarm of one member. A missed poll changes nothing.
func (t *Term) noteUnreachable(s voters.Server) {
	w, m := t.w, t.member(s.ID)
	switch {
	case t.epoch.Err() != nil || !w.Polls.Get(s.ID).OK && !w.isMissing(s.ID):
	case !w.cannotDialLeader(s.ID):
		m.cannotDial = time.Time{}
		w.Alarms.Clear(alarm.LeaderUnreachable, s.ID)
	case m.cannotDial.IsZero():
		m.cannotDial = time.Now()
	case time.Since(m.cannotDial) >= w.polls(unreachableAlarmPolls):
		w.Alarms.Raise(alarm.LeaderUnreachable, s.ID, fmt.Sprintf(
			"%s cannot reach the leader %s at %s, so it refuses writes: %s", s.Name, w.Config.NodeID, w.Config.ClusterAdvertise,
			causeOr(w.Peer(s.ID).rejects, w.Config.NodeID, "check the firewall, and --cluster-advertise of "+w.Config.NodeID)))
	}
}

// endUnreachable clears the alarms, which say nothing about the next leader.
func (t *Term) endUnreachable() {
	for id := range t.seen.members {
		t.w.Alarms.Clear(alarm.LeaderUnreachable, id)
	}
}
