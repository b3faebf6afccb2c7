package watch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/replication"
)

// blockedPolls is the number of poll intervals (10 minutes) for which a leader that was blocked is at first not
// preferred. Only leading shows whether its fault is over, and each such trial can stop all writes for 15 s.
const blockedPolls = 1200

// commitWait records since when a leader has had pending entries, and has committed none.
type commitWait struct {
	epoch context.Context
	since time.Time
}

// WatchCommits gives up the leadership if this leader's entries reach no majority. It runs until epoch ends. Start
// it with the term, because the term's first entry may be blocked too.
func (w *Watcher) WatchCommits(epoch context.Context) {
	r := w.Raft()
	var awaited uint64 // the first uncommitted index, at the last check that found one
	for w.Sleep(w.pollIntervals(2), epoch.Done()) && epoch.Err() == nil {
		switch next := r.CommitIndex() + 1; {
		case next > r.LastIndex():
			w.commitWait.Store(nil)
		case next != awaited:
			awaited = next
			w.commitWait.Store(&commitWait{epoch, time.Now()})
		default:
			w.abdicateIfBlocked()
		}
	}
}

// blockageFor returns the blockage that has kept this leader from committing for at least d, or nil.
func (w *Watcher) blockageFor(d time.Duration) *replication.Blockage {
	wait := w.commitWait.Load()
	if wait == nil || wait.epoch.Err() != nil || time.Since(wait.since) < d {
		return nil
	}
	return w.Raft().Transport().BlockageSince(time.Now().Add(-d))
}

// abdicateIfBlocked makes another voter stand if requests with entries fail. A slow link does not count, because a
// request's timeout grows with its size. Nor does a slow disk, because the wait is longer than Config.StallLimit.
func (w *Watcher) abdicateIfBlocked() {
	limit := w.Config.ReplicationStall / 2
	if b := w.blockageFor(limit); b == nil || !b.Failing || w.isBackingOff(forBlocked) {
		return
	}
	why := w.Blocked()
	to, err := w.Raft().Transport().AbdicateTo(w.chooseUnblocked)
	if err != nil {
		const stays = "leadership was not handed over"
		w.Log.Log(w.Ctx, w.Repeats.Level(slog.LevelWarn, stays), stays, "why", why, "error", err)
		return
	}
	w.startBackoff(forBlocked, limit)
	w.startBackoff(afterBlocked, w.pollIntervals(blockedPolls))
	w.Log.Warn("another voter is to lead", "why", why, "to", to)
}

// chooseUnblocked returns the first voter that was not blocked itself. If there is none, and this leader was blocked
// before, then all share the fault, and another election would not help.
func (w *Watcher) chooseUnblocked(able []raft.Server) (raft.Server, error) {
	for _, s := range able {
		// Ask now, because the regular polls begin only once the term's first entry is committed.
		if a, ok := w.callPoll(w.Ctx, s, nil, core.AskTime); ok && !a.WasBlocked {
			return s, nil
		}
	}
	if w.wasBlocked(w.ServerID()) {
		return raft.Server{}, errors.New("the voters that could win were blocked too, or do not respond")
	}
	return able[0], nil
}

// wasBlocked reports whether a member has lately given up the leadership because it was blocked.
func (w *Watcher) wasBlocked(id string) bool {
	if id == w.ServerID() {
		return w.isBackingOff(afterBlocked)
	}
	return w.Peer(id).wasBlocked && !w.isMissing(id)
}

// updateBlockedAlarms names the members that were blocked. The alarm lowers their health grade, so automatic
// transfers of leadership prefer other voters.
func (w *Watcher) updateBlockedAlarms() {
	for _, id := range core.ServerIDs(w.Servers()) {
		if !w.wasBlocked(id) {
			w.Alarms.Clear(alarm.LeaderBlocked, id)
			continue
		}
		w.Alarms.Raise(alarm.LeaderBlocked, id, core.NameOf(id)+" is not preferred as the leader for now, because its log entries "+
			"reached no majority when it led: check the MTU and bandwidth of its network, and the disks of its followers")
	}
}

// Blocked describes the fault if this node leads and its entries have reached no majority for a sixth of
// Config.ReplicationStall (5 s). Otherwise it returns "".
func (w *Watcher) Blocked() string {
	b := w.blockageFor(w.Config.ReplicationStall / 6)
	if b == nil {
		return ""
	}
	var names []string
	for _, id := range b.Unreached {
		names = append(names, core.NameOf(string(id)))
	}
	cause := "the leader's network"
	if len(names) == 1 {
		cause = "the network between them"
	}
	return fmt.Sprintf("the log entries of the leader %s reach no majority, although its heartbeats reach %s: the likely cause is %s; check its MTU and bandwidth, and the followers' disks",
		w.Config.NodeID, strings.Join(names, ", "), cause)
}
