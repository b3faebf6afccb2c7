package watch

import (
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// unreachableAlarmPolls is the number of poll intervals (3 s in total) for which a member must report that it
// cannot connect to the leader before the leader raises an alarm. The delay lets the other members' reports
// arrive, which may make the leader transfer leadership instead.
const unreachableAlarmPolls = 6

// cannotDialLeader reports whether the member id has said, in response to the last health poll, that it cannot open
// a connection to this node, the leader.
func (w *Watcher) cannotDialLeader(id string) bool {
	return w.Polls.Get(id).OK && w.Peer(id).Report.CannotDial == w.ServerID()
}

// checkUnreachable handles members that cannot dial this leader, and so cannot forward writes. If the voters
// that can dial it are no majority, it transfers leadership to a voter that is connected with a majority. It
// raises an alarm for each such member.
func (t *Term) checkUnreachable() {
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
	if candidates := w.readySuccessors(all); reporting > 0 && dialling < needed && len(candidates) > 0 && t.mayTransfer(forUnreachable) {
		survey := t.runSurvey(all)
		if next, found := survey.bestConnected(candidates, needed); found && survey.countConnected(w.ServerID()) < needed {
			w.Log.Warn("another voter is to lead", "to", next.ID,
				"why", "a majority of the voters cannot reach this node at "+w.Config.ClusterAdvertise)
			t.transferWithBackoff(forUnreachable, next.ID, w.pollIntervals(unreachablePausePolls))
		}
	}
	for _, s := range all {
		t.updateUnreachableAlarm(s)
	}
}

// updateUnreachableAlarm raises or clears the alarm that a member cannot connect to the leader. If the member has
// merely missed the leader's last health poll, the alarm stays unchanged.
func (t *Term) updateUnreachableAlarm(s voters.Server) {
	w, m := t.w, t.notesOf(s.ID)
	switch {
	case t.epoch.Err() != nil || !w.Polls.Get(s.ID).OK && !w.isMissing(s.ID):
	case !w.cannotDialLeader(s.ID):
		m.cannotDial = time.Time{}
		w.Alarms.Clear(alarm.LeaderUnreachable, s.ID)
	case m.cannotDial.IsZero():
		m.cannotDial = time.Now()
	case time.Since(m.cannotDial) >= w.pollIntervals(unreachableAlarmPolls):
		w.Alarms.Raise(alarm.LeaderUnreachable, s.ID, fmt.Sprintf(
			"%s cannot reach the leader %s at %s, so it refuses writes: %s", s.Name, w.Config.NodeID, w.Config.ClusterAdvertise,
			handshakeFaultOr(w.Peer(s.ID).rejects, w.Config.NodeID, "check the firewall, and --cluster-advertise of "+w.Config.NodeID)))
	}
}
