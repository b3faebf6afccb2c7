package watch

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
)

const (
	// contactPatience is the time that a node on a LAN waits to hear from the leader that the other members follow,
	// before it reports a fault. A lower value causes false reports from restarted nodes that the leader has yet to
	// reach.
	contactPatience = 3 * time.Second
	// electionPatience is the maximum time that an election may take before the node reports it as failing.
	electionPatience = 15 * time.Second
	// handOverGrace is the time that writes wait for a new leader after this node has reported that it cannot dial the current one.
	handOverGrace = 5 * time.Second
)

// faultKind is a reason why a node cannot use a leader.
type faultKind int

const (
	noFault      faultKind = iota
	cannotDial             // this node hears the leader, but its calls to the leader fail
	notReached             // this node can call the leader, but receives no heartbeats from it
	apart                  // other members have a leader, but calls between that leader and this node fail in both directions
	neverReached           // this node has joined, and no leader has sent it the membership
	noWinner               // no member that responds knows a leader
)

// leaderFault describes the fault that keeps this node from using a leader.
type leaderFault struct {
	kind   faultKind
	leader string // server id of the leader concerned; empty if the fault involves no particular leader
}

// confirmedFault is a reason why this node cannot use a leader, once it has lasted too long to be explained by a
// normal startup or election.
type confirmedFault struct {
	leaderFault
	text string
	// refuses is true if the node should reject writes at once, instead of holding them until it can use a leader
	// again.
	refuses bool
}

// diagnosis tracks one reason why this node cannot use a leader, across successive probes of the members. It
// belongs to the goroutine that probes.
type diagnosis struct {
	leaderFault
	since, confirmed time.Time
	logged           bool
}

// LeaderFault says why this node cannot use a leader. It returns "" if the node can, if an election may be about to
// end, or if a missing majority is the only known cause.
func (w *Watcher) LeaderFault() string {
	if err := w.Transport.CheckAddress(w.Config.ClusterAdvertise); err != nil && w.Leadership.Get().LeaderID == "" && len(w.Others()) > 0 {
		return err.Error()
	}
	if f := w.fault.Load(); f != nil {
		return f.text
	}
	return ""
}

// ReportedLeader returns the server id of the leader that the other members named when this node last polled them,
// or "" for none.
func (w *Watcher) ReportedLeader() string {
	var latest Peer
	for _, s := range w.Others() {
		if p := w.Peer(string(s.ID)); p.Answered && p.leader != "" && p.leader != w.ServerID() && p.term > latest.term {
			latest = p
		}
	}
	return latest.leader
}

// liveLeader returns the id of a leader that is known to work: this node, or one that it has just heard.
// Otherwise it returns "".
func (w *Watcher) liveLeader(v core.View) string {
	switch {
	case v.Leading && !w.IsStuck():
		return w.ServerID()
	case !v.Leading && time.Since(w.LastHeard(v)) < w.Config.Heartbeat:
		return v.LeaderID
	}
	return ""
}

// presentFault returns the reason why this node cannot use a leader, if any, judging by its last poll of the other
// members.
func (w *Watcher) presentFault(v core.View, hasQuorum bool) leaderFault {
	switch {
	case v.Leading:
		return leaderFault{}
	case v.LeaderID != "" && w.Peer(v.LeaderID).Failures > 0 && !w.IsAway(v.LeaderID):
		return leaderFault{cannotDial, v.LeaderID}
	case v.LeaderID != "":
		return leaderFault{}
	case len(w.Servers()) == 0:
		return leaderFault{kind: neverReached}
	}
	switch leader := w.ReportedLeader(); {
	case leader != "" && w.Peer(leader).Failures > 1:
		return leaderFault{apart, leader}
	case leader != "":
		return leaderFault{notReached, leader}
	case hasQuorum:
		return leaderFault{kind: noWinner}
	}
	return leaderFault{}
}

// updateDiagnosis determines, after each poll of the other members, why this node cannot use a leader. It logs a
// new reason once, and reports whether the node should refuse writes.
func (w *Watcher) updateDiagnosis(d *diagnosis, hasQuorum bool) (refuses bool) {
	v := w.Leadership.Get()
	w.trackFault(d, w.presentFault(v, hasQuorum))
	if d.confirmed.IsZero() {
		if !w.hasLasted(d, v) {
			return false
		}
		d.confirmed = time.Now()
	}
	f := &confirmedFault{leaderFault: d.leaderFault, text: w.describeFault(d.leaderFault), refuses: d.kind != noWinner}
	if d.kind == cannotDial {
		f.refuses = time.Since(d.confirmed) > w.TimeFor(d.leader, handOverGrace)
	}
	w.fault.Store(f)
	if !d.logged && !w.isStarting() && !w.Stopping.Load() {
		d.logged = true
		w.Log.Log(w.Ctx, w.Repeats.Level(slog.LevelWarn, f.text), f.text)
	}
	return f.refuses
}

// trackFault starts a new diagnosis if f differs from the current fault, and reports whether it did.
func (w *Watcher) trackFault(d *diagnosis, f leaderFault) bool {
	if f == d.leaderFault {
		return false
	}
	w.endDiagnosis(d)
	*d = diagnosis{leaderFault: f, since: time.Now()}
	return true
}

// endDiagnosis clears the recorded reason why this node cannot use a leader. If that reason was logged and a
// leader is known now, it logs the recovery.
func (w *Watcher) endDiagnosis(d *diagnosis) {
	if v := w.Leadership.Get(); d.logged && v.LeaderID != "" {
		const over = "this node can use a leader again"
		w.Log.Log(w.Ctx, w.Repeats.Level(slog.LevelInfo, over), over, "leader", v.LeaderID)
	}
	*d = diagnosis{}
	w.fault.Store(nil)
}

// hasLasted reports whether a fault has lasted for long enough to be reported.
func (w *Watcher) hasLasted(d *diagnosis, v core.View) bool {
	switch d.kind {
	case noFault:
		return false
	// Calls to a dead leader fail too. So report that the leader cannot be dialled only if its heartbeats have kept
	// arriving since the calls began to fail.
	case cannotDial:
		return w.Peer(d.leader).Failures > 1 && w.LastHeard(v).Sub(d.since) >= quorumPatience
	case noWinner:
		return time.Since(d.since) >= max(electionPatience, 10*w.Config.Election)
	case neverReached: // no leader has made contact yet, so its latency is unknown: double the usual wait
		return time.Since(d.since) >= 2*max(contactPatience, w.Config.Heartbeat)
	}
	return time.Since(d.since) >= w.TimeFor(d.leader, contactPatience)
}

func (w *Watcher) describeFault(f leaderFault) string {
	name, own, leader := core.NameOf(f.leader), w.Config.ClusterAdvertise, w.Peer(f.leader)
	switch f.kind {
	case cannotDial:
		return fmt.Sprintf("%s is the leader, but this node cannot reach it at %s; %s", name, w.Locate(f.leader, w.AddressOf(f.leader)),
			handshakeFaultOr(leader.rejected, name, "check the firewall, and --cluster-advertise of "+name))
	case notReached:
		return fmt.Sprintf("%s is the leader, but cannot reach this node at %s; %s", name, own,
			handshakeFaultOr(leader.rejects, w.Config.NodeID, "check the firewall and --cluster-advertise"))
	case apart:
		return fmt.Sprintf("%s is the leader, but it and this node cannot reach each other; %s", name,
			handshakeFaultOr(leader.rejected, name, "check the network between them"))
	case neverReached:
		return fmt.Sprintf("no leader has reached this node at %s since it joined; check --cluster-advertise and the firewall", own)
	}
	return "elections have no winner, although this node reaches a majority of the voters; " +
		"check that the voters reach each other, and their logs"
}

// handshakeFaultOr returns a message about the failed handshake with a node. If fault is empty, because the
// calls got no response at all, it returns the text advice instead.
func handshakeFaultOr(fault, node, advice string) string {
	if fault == "" {
		return advice
	}
	return fmt.Sprintf("the handshake with %s fails: %s", node, fault)
}

// undialledLeader returns the server id of the leader that this node hears but cannot dial, or "" for none.
func (w *Watcher) undialledLeader() string {
	if f := w.fault.Load(); f != nil && f.kind == cannotDial {
		return f.leader
	}
	return ""
}

// electionIsFutile reports whether this node stands for election only because it is cut off from the leader.
func (w *Watcher) electionIsFutile() bool {
	f := w.fault.Load()
	return f != nil && (f.kind == notReached || f.kind == apart)
}
