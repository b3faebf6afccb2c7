package watch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// Stalls detects members that respond to the leader's polls but accept no log entries, during one term. It
// belongs to the goroutine that leads.
type Stalls struct {
	w     *Watcher
	term  uint64
	Peers map[raft.ServerID]*Stall
}

// Stall holds the observed replication progress of one member.
type Stall struct {
	Match    uint64
	advanced time.Time // when the member last acknowledged a new log entry, or had none outstanding
	Moved    time.Time // when a replication request to the member last succeeded or failed
	acted    time.Time // when this leader last restarted the replication, or tried to transfer leadership
	Restarts int       // restarts of the member's replication since a request to it last succeeded or failed
}

func newRestarts() prometheus.Counter {
	return prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "dapple", Subsystem: "cluster", Name: "replication_restarts_total",
		Help: "Times that this node, as leader, restarted stalled log replication to a member.",
	})
}

// NewStalls returns a Stalls for a leader's term.
func NewStalls(w *Watcher, term uint64) *Stalls {
	return &Stalls{w: w, term: term, Peers: map[raft.ServerID]*Stall{}}
}

// checkMembers checks the replication to all members. The leader calls it after each round of polls.
//
// A member that accepts no entries gets an alarm. If it refuses requests, the member is at fault, and its own
// log messages give the reason. If requests fail, the network is at fault. If no request completes at all,
// this node's replication is stuck. The leader then restarts it and, if that does not help, transfers
// leadership.
func (s *Stalls) checkMembers(ctx context.Context, last uint64) {
	now := time.Now()
	for _, server := range s.w.Others() {
		s.LookAt(ctx, now, server, last)
	}
}

// LookAt checks the replication to one member. last is the leader's last index.
func (s *Stalls) LookAt(ctx context.Context, now time.Time, server raft.Server, last uint64) {
	w, limit := s.w, s.w.Config.ReplicationStall
	p := w.Progress.Get(server.ID)
	seen := s.stallOf(server.ID, now)
	match := p.Match.Index
	if p.Match.Term != s.term {
		match = 0 // the member has acknowledged no log entry in this leader's term yet
	}
	if p.Answered.After(seen.Moved) {
		seen.Moved, seen.Restarts = p.Answered, 0
	}
	name, answers := core.NameOf(string(server.ID)), w.Polls.Get(string(server.ID)).OK
	if match > seen.Match || match >= last || p.Sending > 0 || !answers {
		*seen = Stall{Match: match, advanced: now, Moved: now}
		if answers && match > 0 && match < last && p.Snapshots+p.Sending > 1 {
			w.Alarms.Raise(alarm.Replication, string(server.ID), name+
				" needs one snapshot after another, because the log is truncated before it catches up: "+
				"raise --log-bytes, write less, or give it a faster link")
			return
		}
		w.Alarms.Clear(alarm.Replication, string(server.ID))
		return
	}
	if now.Sub(seen.advanced) < limit {
		return
	}
	if now.Sub(seen.Moved) < limit && p.Failure != "" {
		w.Alarms.Raise(alarm.Replication, string(server.ID), fmt.Sprintf(
			"log entries after %d do not reach %s (the log ends at %d): check the network to it: %s", match, name, last, p.Failure))
		return
	}
	if now.Sub(seen.Moved) < limit {
		w.Alarms.Raise(alarm.Replication, string(server.ID), fmt.Sprintf(
			"%s refuses log entries after %d and falls behind (the log ends at %d): see its log", name, match, last))
		return
	}
	w.Alarms.Raise(alarm.Replication, string(server.ID), fmt.Sprintf(
		"replication to %s stands still at %d (the log ends at %d)", name, match, last))
	if now.Sub(seen.acted) < limit {
		return
	}
	seen.acted = now
	if seen.Restarts++; seen.Restarts == 1 {
		w.Log.Warn("restarting the replication to a member", "member", server.ID, "match", match, "last", last)
		w.Restarts.Inc()
		w.Progress.Cut(server.ID)
		return
	}
	w.Log.Warn("restarting the replication did not help: another voter is to lead", "member", server.ID)
	others := slices.DeleteFunc(w.Members(), func(s voters.Server) bool { return s.ID == string(server.ID) })
	if next, found := voters.Successor(others, w.ServerID()); found && next.Leads() {
		_ = w.TransferTo(ctx, next.ID) // TransferTo logs its error
	}
}

func (s *Stalls) stallOf(id raft.ServerID, now time.Time) *Stall {
	if s.Peers[id] == nil {
		s.Peers[id] = &Stall{advanced: now, Moved: now}
	}
	return s.Peers[id]
}
