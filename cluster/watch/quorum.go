package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// hasQuorum reports whether a majority of the voters can be reached, this node included, or a
// leader responds.
func (w *Watcher) hasQuorum() bool {
	if v := w.Leadership.Get(); v.Leading || (v.LeaderAddr != "" && !w.suspected.Load()) {
		return true
	}
	voters, have := w.VotersThat(func(id string) bool { return id == w.ServerID() || !w.isMissing(id) })
	return have > voters/2 || voters == 0
}

// KnowsLeader reports whether this node leads, follows a leader, or reaches a member that has just heard from one.
// Raft names a lost leader until its timeout ends, so that leader does not count once the majority is missing too.
func (w *Watcher) KnowsLeader() bool {
	v := w.Leadership.Get()
	return v.Leading || v.Stalled || v.LeaderID != "" && (w.hasQuorum() || w.liveLeader(v) != "") || w.ReportedLeader() != ""
}

// quorumLoss tracks since when a majority of the voters has been unreachable, and whether that was logged.
type quorumLoss struct {
	since        time.Time
	lost, warned bool
}

// logQuorum logs when a majority is lost or back.
func (w *Watcher) logQuorum(has bool, loss *quorumLoss) {
	switch {
	case has != loss.lost:
	case has:
		loss.lost = false
		w.Log.Info("a majority of the voters can be reached again")
	default:
		*loss = quorumLoss{since: time.Now(), lost: true}
		w.Log.Info("no majority of the voters can be reached", "voters", w.reachText())
	}
}

// warnQuorum logs one warning per outage if no majority of the voters can be reached. It does not warn while
// voters may still be starting, or shortly after they have announced their shutdown.
func (w *Watcher) warnQuorum(loss *quorumLoss) {
	if !loss.warned && !w.MayLackQuorum(loss.since) {
		loss.warned = true
		w.Log.Warn("writes are refused: no majority of the voters can be reached", "voters", w.reachText())
	}
}

// MayLackQuorum reports whether it is expected that no majority of the voters has been reachable since the given
// time: voters may still be starting, or have recently announced their shutdown. If they stay away for longer, it
// returns false, so that the node warns.
func (w *Watcher) MayLackQuorum(since time.Time) bool {
	return w.isStarting() || (w.MajorityLeft() && time.Since(since) < startGrace)
}

// Unable returns why this node cannot send requests to a leader, or nil if it can or may soon be able to.
func (w *Watcher) Unable() *command.Error {
	if err := w.Absent(); err != nil {
		return err
	}
	return w.NoQuorum()
}

// NoQuorum returns an error if no majority can be reached, or this node is cut off from the leader.
func (w *Watcher) NoQuorum() *command.Error {
	if w.Enough().Err() == nil {
		return nil
	}
	if fault := w.LeaderFault(); fault != "" {
		return command.Errorf(command.CodeNoLeader, "no leader: %s", fault)
	}
	text := "no leader: " + w.reachText() + "; retry when a majority is back"
	if _, heard := w.VotersThat(func(id string) bool { return w.Peer(id).Ever || w.Peer(id).rejected != "" }); heard == 0 {
		text += "; if the other nodes have moved, start this one with --join and their new addresses"
	}
	return command.Errorf(command.CodeNoLeader, "%s", text)
}

// NoLeader returns the error of a call that needs a leader while none is known.
func (w *Watcher) NoLeader() *command.Error {
	if err := w.NoQuorum(); err != nil {
		return err
	}
	if fault := w.Own.Report().Log; fault != "" {
		return command.Errorf(command.CodeNoLeader, "no leader: the last write to this node's log has failed: %s", fault)
	}
	if fault := w.LeaderFault(); fault != "" {
		return command.Errorf(command.CodeNoLeader, "no leader: %s", fault)
	}
	if len(w.Servers()) == 0 {
		return command.Errorf(command.CodeNoLeader, "no leader: this node has joined, and waits for the leader to reach it at %s; retry",
			w.Config.ClusterAdvertise)
	}
	if leader := w.ReportedLeader(); leader != "" {
		return command.Errorf(command.CodeNoLeader, "no leader: other members follow %s, which has not reached this node yet; retry",
			core.NameOf(leader))
	}
	return command.Errorf(command.CodeNoLeader, "no leader: %s; an election is under way, retry", w.reachText())
}

// reachText describes how many voters this node reaches, since when it does not reach the others, and
// with which of them the handshake fails.
func (w *Watcher) reachText() string {
	failing, causes := map[string]time.Time{}, ""
	voters, _ := w.VotersThat(func(id string) bool {
		if p := w.Peer(id); id != w.ServerID() && !p.Failing.IsZero() {
			failing[core.NameOf(id)] = p.Failing
			if p.rejected != "" {
				causes += "; " + handshakeFaultOr(p.rejected, core.NameOf(id), "")
			}
		}
		return true
	})
	return describeReach(voters, failing) + causes
}

// ReachableVoters returns the number of reachable voters for metrics. It is -1 on a follower that has a working
// leader: such a node calls only the leader, so it does not know about the others.
func (w *Watcher) ReachableVoters() float64 {
	v := w.Leadership.Get()
	if !v.Leading && v.LeaderAddr != "" && !w.suspected.Load() {
		return -1
	}
	_, have := w.VotersThat(func(id string) bool { return id == w.ServerID() || w.Peer(id).Failing.IsZero() })
	return float64(have)
}

// describeReach says how many of the voters are reachable, and for how long the others have not responded.
// failing holds the time of each unreachable voter's first failure, by name. A voter may have been down for longer,
// because a follower calls the other followers only once it has lost the leader.
func describeReach(voters int, failing map[string]time.Time) string {
	var ages []string
	byAge := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(failing)) {
		age := time.Since(failing[name]).Round(time.Second).String()
		if byAge[age] == nil {
			ages = append(ages, age)
		}
		byAge[age] = append(byAge[age], name)
	}
	text := fmt.Sprintf("%d of %d voters reachable", voters-len(failing), voters)
	if len(ages) == 0 {
		return text
	}
	parts := make([]string, len(ages))
	for i, age := range ages {
		parts[i] = strings.Join(byAge[age], ", ") + " unreachable for at least " + age
	}
	return text + " (" + strings.Join(parts, "; ") + ")"
}
