package watch

import (
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// preferredStablePolls is the time that a preferred voter must have been healthy and caught up before it gets the leadership,
// in multiples of Config.PollInterval: 15 s. A higher value keeps the leadership away from a site whose link flaps.
const preferredStablePolls = 30

// isPreferredLeader reports whether this node's settings name a node as a preferred leader.
func (w *Watcher) isPreferredLeader(name string) bool {
	return slices.Contains(w.Config.PreferredLeaders, name)
}

// returnToPreferred transfers the leadership to a voter that the configuration names as a preferred leader, unless
// this node is one.
//
// That voter's own configuration must name it as preferred too, so that it keeps the leadership. Otherwise nodes
// with different configurations could pass the leadership around endlessly.
func (t *Term) returnToPreferred() {
	w := t.w
	if len(w.Config.PreferredLeaders) == 0 || !w.Leadership.Get().Open {
		return
	}
	all, stable := w.Members(), w.pollIntervals(preferredStablePolls)
	t.warnUnknownPreferred(all)
	for _, s := range all {
		if m := t.notesOf(s.ID); s.Grade != health.Healthy {
			m.healthy = time.Time{}
		} else if m.healthy.IsZero() {
			m.healthy = time.Now()
		}
	}
	candidates := slices.DeleteFunc(w.readySuccessors(all), func(s voters.Server) bool {
		since := t.notesOf(s.ID).healthy
		return !s.Preferred || !w.Peer(s.ID).Report.Preferred || since.IsZero() || time.Since(since) < stable || s.Stable < stable
	})
	if w.isPreferredLeader(w.Config.NodeID) || len(candidates) == 0 || !t.mayTransfer(forPreferred) {
		return
	}
	survey := t.runSurvey(all)
	next, found := survey.bestConnected(candidates, max(voters.CountOf(all).Needed(), survey.countConnected(w.ServerID())))
	if !found {
		if !t.seen.preferredCut && t.epoch.Err() == nil {
			t.seen.preferredCut = true
			w.Log.Info("this node stays the leader: it is connected with more voters than any preferred leader")
		}
		return
	}
	w.Log.Info("the leadership returns to a preferred voter", "to", next.ID)
	t.transferWithBackoff(forPreferred, next.ID, 2*stable)
}

// warnUnknownPreferred warns once about preferred leaders that can never lead: they are not members, or stay learners. It
// gives nodes that are still joining some time.
func (t *Term) warnUnknownPreferred(all []voters.Server) {
	if time.Since(t.began) < t.w.pollIntervals(preferredStablePolls) {
		return
	}
	names := strings.Join(slices.DeleteFunc(slices.Clone(t.w.Config.PreferredLeaders), func(name string) bool {
		s, found := voters.Find(all, name)
		return found && s.Stays == ""
	}), ",")
	if names != "" && names != t.seen.unknownPreferred {
		t.w.Log.Warn("--preferred-leaders names nodes that are not members, or have no vote", "names", names)
	}
	t.seen.unknownPreferred = names
}
