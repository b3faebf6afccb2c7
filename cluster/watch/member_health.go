package watch

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// Members returns this leader's observations of all members, as the input for package voters.
func (w *Watcher) Members() []voters.Server {
	servers, now := w.Servers(), time.Now()
	all := make([]voters.Server, len(servers))
	for i, s := range servers {
		id := string(s.ID)
		v := voters.Server{ID: id, Name: core.NameOf(id), Voter: s.Suffrage == raft.Voter, Health: w.HealthOf(id)}
		v.Preferred = w.isPreferredLeader(v.Name)
		if id == w.ServerID() {
			v.CaughtUp, v.Stays = true, w.staysLearner()
		} else {
			r, p := w.Peer(id), w.Polls.Get(id)
			v.Applied, v.CaughtUp, v.Stable, v.Stays = p.Applied, p.OK && p.State.CaughtUp, p.State.Last.Sub(p.State.Steady), p.Stays
			// A member does not count as unreachable while it receives a snapshot, which may saturate a slow
			// link. The sender aborts a snapshot that makes no progress.
			if !r.Failing.IsZero() && w.Progress.Get(s.ID).Sending == 0 {
				v.Away = min(now.Sub(r.Failing), w.silentFor(s.ID))
				// Count a member as unreachable only since this node became the leader. Before that, the whole cluster may
				// have been down.
				if since := w.LeadSince.Load(); since != nil {
					v.Away = min(v.Away, now.Sub(*since))
				}
			}
		}
		if v.Voter && v.Stays == StaysByWord {
			// The member reports that an operator demoted it, but it is still or again a voter, so an operator's change
			// is in progress. Clear its reason to stay a learner, so that the leader does not demote it. The leader
			// demotes a voter automatically only if the voter was started with --learner.
			v.Stays = ""
		}
		all[i] = v
	}
	return all
}

// The reasons why a member must stay a learner, which it reports to the leader.
const (
	StaysByFlag = "it was started with --learner"
	StaysByWord = "it was demoted"
)

// staysLearner returns why this node must stay a learner, or "" if it may vote.
func (w *Watcher) staysLearner() string {
	switch {
	case w.Config.Learner:
		return StaysByFlag
	case w.Identity().Learner:
		return StaysByWord
	}
	return ""
}

// reportOf returns a member's latest health report.
func (w *Watcher) reportOf(id string) health.Report {
	if id == w.ServerID() {
		return w.Own.Report()
	}
	return w.Peer(id).Report
}

// ReadsOf returns what a member has last reported about its default reads. See health.Report.
func (w *Watcher) ReadsOf(id string) string { return w.reportOf(id).Reads }

// LastBackup returns the start time of the last complete backup that any member has reported, or zero. Only
// the leader has the reports of all members.
func (w *Watcher) LastBackup() time.Time {
	last := w.Own.Report().Backup
	for _, s := range w.Servers() {
		last = max(last, w.reportOf(string(s.ID)).Backup)
	}
	if last == 0 {
		return time.Time{}
	}
	return time.Unix(last, 0)
}

// HealthOf returns the health of a member. Only the leader has all the information for it.
func (w *Watcher) HealthOf(id string) health.Health {
	signs := health.Signs{Name: core.NameOf(id), Answers: true, Report: w.reportOf(id), Alarms: w.Alarms.Of(id)}
	if since := w.LeadSince.Load(); id != w.ServerID() {
		p, polled := w.Peer(id), w.Polls.Get(id)
		signs.Answers = p.Failing.IsZero() && p.left.IsZero()
		if since != nil && w.IsLeader() && polled.Log.Late(*since, time.Now()) {
			signs.Behind = polled.Log.Target - min(polled.Match, polled.Log.Target)
		}
	}
	return signs.Health()
}

// PatientMembers returns this leader's observations of all members, like Members, except that a voter that has only
// just missed a call keeps the health that it last reported. The leader uses member health to decide whether to
// accept writes, so one lost call must neither cause refusals nor hide a full disk.
func (w *Watcher) PatientMembers() []voters.Server {
	all := w.Members()
	for i, s := range all {
		if p := w.Peer(s.ID); !s.Answers() && p.left.IsZero() && !w.isMissing(s.ID) {
			all[i].Health = health.Signs{Name: s.Name, Answers: true, Report: p.Report}.Health()
		}
	}
	return all
}
