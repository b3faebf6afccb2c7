package watch

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
)

// These times apply to a LAN. They grow with the round trip and with the heartbeat timeout.
const (
	// stallOnset is the time for which a leader's write may be overdue before the leader tests the voters' disks.
	stallOnset = 150 * time.Millisecond
	// proofTime is the time for which those disks must work while the write hangs. With a lower value, a stall that all
	// nodes share causes an election if it does not begin and end everywhere at once.
	proofTime = 300 * time.Millisecond
	// proofPause is the pause between two tests. A higher value overlooks more disks that stall often.
	proofPause = 20 * time.Millisecond
)

const (
	// leastProofs is the minimum number of tests, so that a pause of the whole process does not pass for proofTime.
	leastProofs = 4
	// stalledPolls is the number of poll intervals (30 s) for which a leader that has stalled is at first not preferred,
	// and does not give up the leadership for another stall. The leader's own work may cause the stalls.
	stalledPolls = 60
)

// syncMessage is the response to core.MethodSync.
type syncMessage struct {
	Term uint64 `json:"term"`
	Last uint64 `json:"last"` // the index of the member's last log entry
	// Longest is the duration of the member's longest recent write.
	Longest time.Duration `json:"longest"`
}

func newStallHandovers() prometheus.Counter {
	return prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "dapple", Subsystem: "raft", Name: "stall_handovers_total",
		Help: "Times that this node has given up the leadership because a write to its log hung, while the disks of a majority worked.",
	})
}

// WatchOwnLog gives up the leadership if a write to this leader's log hangs, while the disks of a majority work. It
// runs until epoch ends.
func (w *Watcher) WatchOwnLog(epoch context.Context) {
	term := w.Raft().CurrentTerm()
	for epoch.Err() == nil && w.Resigned.Load() != term {
		pause, late := w.timeForNearest(stallOnset), w.Store.Overdue()
		switch {
		case pause == 0 || w.isBackingOff(forStalled):
			pause = w.pollIntervals(2)
		case late < pause:
			pause -= late
		default:
			if next, proven := w.proveStall(epoch, term); proven {
				w.resign(term, next)
			}
		}
		w.Sleep(pause, epoch.Done())
	}
}

// timeForNearest returns TimeFor the nearest other voter, or 0 if the other voters are no majority.
func (w *Watcher) timeForNearest(onLAN time.Duration) time.Duration {
	var times []time.Duration
	for _, s := range w.Others() {
		if s.Suffrage == raft.Voter {
			times = append(times, w.TimeFor(string(s.ID), onLAN))
		}
	}
	if len(times) <= w.Voters()/2 {
		return 0
	}
	return slices.Min(times)
}

// proveStall returns a successor if a majority of the voters syncs again and again, while one write of this leader hangs.
func (w *Watcher) proveStall(epoch context.Context, term uint64) (next string, proven bool) {
	began := time.Now()
	var first time.Time
	for proofs := 1; ; proofs++ {
		asked := time.Now()
		successor, found := w.chooseSynced(w.syncMajority(epoch, term))
		isSameWrite := w.Store.Stuck() > time.Since(began)
		if !found || !isSameWrite || epoch.Err() != nil {
			return "", false
		}

		if proofs == 1 {
			first = time.Now()
		}
		if proofs >= leastProofs && asked.Sub(first) >= w.TimeFor(successor.ID, proofTime) {
			return successor.ID, true
		}
		w.Sleep(proofPause, epoch.Done())
	}
}

// syncMajority asks the other voters to sync their logs. It returns the responses by server id once they are a majority
// in this term, or else nil.
func (w *Watcher) syncMajority(epoch context.Context, term uint64) map[string]syncMessage {
	type response struct {
		id string // empty if the call has failed
		syncMessage
	}
	others := slices.DeleteFunc(w.Others(), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	responses := make(chan response, len(others))
	for _, id := range core.ServerIDs(others) {
		w.Tasks.Go(func() {
			ctx, cancel := context.WithTimeout(epoch, w.TimeFor(id, core.ProbeTime))
			defer cancel()
			var a response
			if code, err := w.AskMemberLong(ctx, id, core.MethodSync, nil, &a.syncMessage); err == nil && code == command.CodeOK {
				a.id = id
			}
			responses <- a
		})
	}
	synced := map[string]syncMessage{}
	for range others {
		if a := <-responses; a.id != "" && a.Term == term {
			synced[a.id] = a.syncMessage
		}
		if len(synced) > w.Voters()/2 {
			return synced
		}
	}
	return nil
}

// chooseSynced returns the best successor among voters that have synced. It needs the votes of them all, and so their
// longest log. A voter whose own disk has lately hung for about as long as this leader's would do no better. So after
// the shortest proof, the leader's write must have taken 1.5 times as long.
func (w *Watcher) chooseSynced(synced map[string]syncMessage) (next voters.Server, found bool) {
	var last uint64
	for _, a := range synced {
		last = max(last, a.Last)
	}
	hung := w.Store.Stuck() + proofTime
	all := w.Members()
	candidates := slices.DeleteFunc(slices.Clone(all), func(s voters.Server) bool {
		a, has := synced[s.ID]
		return !has || !s.Leads() || a.Last < last || a.Longest*3/2 >= hung
	})

	return chooseLinked(candidates, all, w.BrokenLinks(), w.ServerID())
}

// chooseLinked returns the best successor of a stalled leader among the candidates without a broken link. If each has
// one, a candidate must still be linked with a majority. The leader does not count, because it cannot store a vote.
func chooseLinked(candidates, all []voters.Server, broken []voters.BrokenLink, leader string) (voters.Server, bool) {
	var intact, electable []voters.Server
	for _, candidate := range candidates {
		isIntact, votes := true, 0
		for _, other := range all {
			switch {
			case isBrokenBetween(broken, candidate.ID, other.ID):
				isIntact = false
			case other.Voter && other.Answers() && other.ID != leader:
				votes++
			}
		}

		if isIntact {
			intact = append(intact, candidate)
		} else if votes >= voters.CountOf(all).Needed() {
			electable = append(electable, candidate)
		}
	}

	if next, found := voters.Successor(intact, leader); found {
		return next, true
	}
	return voters.Successor(electable, leader)
}

func isBrokenBetween(broken []voters.BrokenLink, a, b string) bool {
	return slices.ContainsFunc(broken, func(l voters.BrokenLink) bool {
		return (l.From == a && l.To == b) || (l.From == b && l.To == a)
	})
}

// resign tells a voter to start an election. If that request is lost, the followers' timers start one, because this
// leader is silent from now on.
func (w *Watcher) resign(term uint64, to string) {
	hung := w.Store.Stuck().Round(time.Millisecond)
	_, err := w.Raft().Transport().AbdicateTo(func([]raft.Server) (raft.Server, error) {
		w.startBackoff(forStalled, w.pollIntervals(stalledPolls))
		w.StallHandovers.Inc()
		w.Resigned.Store(term)
		return raft.Server{ID: raft.ServerID(to), Address: raft.ServerAddress(w.AddressOf(to))}, nil
	})
	why := "the disk of this leader has stalled: a write to its log has hung for " + hung.String()
	switch {
	case err == nil:
		w.Log.Warn("another voter is to lead", "why", why, "to", to)
	case w.Resigned.Load() == term:
		w.Log.Warn("this leader has resigned, but could not reach its successor", "why", why, "to", to, "error", err)
	default:
		w.Log.Warn("leadership was not handed over", "why", why, "to", to, "error", err)
	}
}

// keepsStalling reports whether this node has given up the leadership for a stall, and did so lately or still has stalls.
func (w *Watcher) keepsStalling() bool {
	const stall = stallOnset + proofTime
	return w.isBackingOff(forStalled) || w.Resigned.Load() > 0 && w.Store.LongestWrite() > max(stall, w.timeForNearest(stall))
}

// HandleSync responds once this member has synced its log.
func (w *Watcher) HandleSync(ctx context.Context, _ []byte) (command.Code, []byte) {
	r := w.Raft()
	if r == nil || w.Stopping.Load() {
		return command.CodeNotReady, nil
	}
	ctx, cancel := context.WithTimeout(ctx, core.ProbeTime)
	defer cancel()
	if err := w.Store.Sync(ctx); err != nil {
		return command.CodeNotReady, []byte(err.Error())
	}
	return core.Answer(syncMessage{Term: r.CurrentTerm(), Last: r.LastIndex(), Longest: w.Store.LongestWrite()})
}
