package watch

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
)

// startGrace is the time after a start in which missing members and a missing leader are expected: they may be starting too.
const startGrace = 15 * time.Second

// expectation describes when one of Raft's warnings or errors is part of a healthy start, join or stop. The
// message is then logged at level, and otherwise at its own level.
type expectation struct {
	level    slog.Level
	expected func(w *Watcher, a core.RaftLogArgs) bool // reports whether the message is expected now; nil if it always is
}

// expectations lists the messages that Raft logs even on a healthy cluster.
var expectations = map[string]expectation{
	// An election is expected just after the start, or if the leader has announced that it stops.
	"heartbeat timeout reached, starting election": {slog.LevelInfo, func(w *Watcher, a core.RaftLogArgs) bool {
		return w.isStarting() || w.leaderLeft(a.Get("last-leader-id"))
	}},
	"heartbeat timeout reached, not part of a stable configuration or a non-voter, not triggering a leader election": {slog.LevelInfo, noLeaderYet},
	"not part of stable configuration, aborting election":                                                            {slog.LevelInfo, noLeaderYet},
	"no known peers, aborting election":                                                                              {slog.LevelInfo, noLeaderYet},
	"Election timeout reached, restarting election":                                                                  {slog.LevelInfo, noLeaderYet},
	// These are normal in an election. The candidate logs the reason for the election.
	"rejecting vote request since our last index is greater":     {slog.LevelInfo, nil},
	"rejecting pre-vote request since our last index is greater": {slog.LevelInfo, nil},
	"rejecting vote request since our last term is greater":      {slog.LevelInfo, nil},
	"rejecting pre-vote request since our last term is greater":  {slog.LevelInfo, nil},
	// A member that has just come back may start an election before the leader has reached it. After a start, two
	// members may do so at the same time.
	"rejecting vote request since we have a leader":     {slog.LevelInfo, isFromReturnedMember},
	"rejecting pre-vote request since we have a leader": {slog.LevelInfo, isFromReturnedMember},

	// Raft repeats these messages for as long as a member is away. They are expected if that member has announced its stop.
	"failed to make requestVote RPC":          {slog.LevelDebug, func(w *Watcher, a core.RaftLogArgs) bool { return w.isStarting() || concernsLeavingMember(w, a) }},
	"failed to contact":                       {slog.LevelInfo, lateContact},
	"failed to appendEntries to":              {slog.LevelDebug, concernsLeavingMember},
	"failed to heartbeat to":                  {slog.LevelDebug, concernsLeavingMember},
	"failed to pipeline appendEntries":        {slog.LevelDebug, concernsLeavingMember},
	"failed to start pipeline replication to": {slog.LevelDebug, concernsLeavingMember},
	"failed to install snapshot":              {slog.LevelDebug, concernsLeavingMember},
	"failed to send snapshot to":              {slog.LevelDebug, concernsLeavingMember},
	"failed to contact quorum of nodes, stepping down": {slog.LevelInfo, func(w *Watcher, _ core.RaftLogArgs) bool {
		return w.Stopping.Load() || w.MajorityLeft()
	}},

	// These messages are expected for a member whose log is behind because it is new or was away. If the leader's
	// log no longer has the entries that the member needs, it gets a snapshot.
	"failed to get log": {slog.LevelInfo, func(w *Watcher, a core.RaftLogArgs) bool {
		first, err := w.Store.FirstIndex()
		return err == nil && a.Index("index") < first
	}},
	"failed to get previous log": {slog.LevelInfo, func(_ *Watcher, a core.RaftLogArgs) bool {
		return a.Index("previous-index") > a.Index("last-index")
	}},
	"appendEntries rejected, sending older logs": {slog.LevelInfo, func(w *Watcher, a core.RaftLogArgs) bool { return w.mayBeBehind(a) }},

	// Just after a start, Raft may not know yet that the state already holds all committed entries, so this message
	// is expected.
	"skipping application of old log": {slog.LevelInfo, func(w *Watcher, _ core.RaftLogArgs) bool { return w.justStarted() }},

	// A newer term is expected if this node has just transferred leadership, or is stopping.
	"peer has newer term, stopping replication": {slog.LevelInfo, func(w *Watcher, _ core.RaftLogArgs) bool {
		since := w.HandedOver.Load()
		return w.Stopping.Load() || since != nil && time.Since(*since) < reconnectGrace
	}},
	"failed to decode incoming command": {slog.LevelDebug, anyNodeStops},
	"failed to flush response":          {slog.LevelDebug, anyNodeStops},
}

func noLeaderYet(w *Watcher, _ core.RaftLogArgs) bool {
	return w.isStarting() || w.MajorityLeft() || w.leaderLeft(w.Leadership.Get().LastLeader)
}

// concernsLeavingMember reports whether this node is stopping, or a Raft log message is about a member that is
// stopping, has not started yet or was removed. Raft keeps calling a removed member for up to half a minute, even
// if a new member now has its address.
func concernsLeavingMember(w *Watcher, a core.RaftLogArgs) bool {
	id := w.serverOf(a)
	return w.Stopping.Load() || w.AddressOf(id) == "" || w.isLeaving(id) || w.notHereYet(id) || isRefusedBy(id, a.Get("error"))
}

// isRefusedBy reports whether the server with an id has refused a connection that was meant for another one. Nodes
// name themselves only in the text of that refusal.
func isRefusedBy(id string, err any) bool {
	return strings.Contains(fmt.Sprint(err), "this node is "+id+",")
}

// lateContact reports whether Raft's warning that the leader has not heard from a member is expected: the member is
// leaving, or has been silent for less than twice the leader's lease timeout. A real failure is still logged,
// because Raft repeats the warning with a longer time.
func lateContact(w *Watcher, a core.RaftLogArgs) bool {
	late, ok := a.Get("time").(time.Duration)
	return concernsLeavingMember(w, a) || (ok && late < 2*w.Config.Lease)
}

// anyNodeStops reports whether this node or another member is shutting down, which explains broken connections.
func anyNodeStops(w *Watcher, _ core.RaftLogArgs) bool { return w.Stopping.Load() || w.someoneLeft() }

func isFromReturnedMember(w *Watcher, a core.RaftLogArgs) bool {
	from, _ := a.Get("from").(raft.ServerAddress)
	id := w.serverAt(from)
	return w.justStarted() || (id != "" && (w.isLeaving(id) || w.isRecovering(id)))
}

// isStarting reports whether this node has only just started and has not known a leader yet.
func (w *Watcher) isStarting() bool { return !w.Leadership.Known.Load() && w.justStarted() }

func (w *Watcher) justStarted() bool {
	since := w.RaftSince.Load()
	return since == nil || time.Since(*since) < startGrace
}

// leaderLeft reports whether the leader with that id has announced that it stops.
func (w *Watcher) leaderLeft(id any) bool { return w.isLeaving(fmt.Sprint(id)) }

// mayBeBehind reports whether this leader has only just begun to send its log to a member: it has just been elected,
// or the member is new or was away. Then it is not known yet where the two logs differ.
func (w *Watcher) mayBeBehind(a core.RaftLogArgs) bool {
	if since := w.LeadSince.Load(); since == nil || time.Since(*since) < reconnectGrace {
		return true
	}
	if s, ok := a.Get("peer").(raft.Server); ok && s.Suffrage != raft.Voter {
		return true
	}
	id := w.serverOf(a)
	return id != "" && (w.isLeaving(id) || w.isRecovering(id))
}

// serverOf returns the id of the member that a message is about, or "" if it names none.
func (w *Watcher) serverOf(a core.RaftLogArgs) string {
	for _, key := range []string{"peer", "target", "server-id"} {
		switch v := a.Get(key).(type) {
		case raft.Server:
			return string(v.ID)
		case raft.ServerID:
			return string(v)
		case raft.ServerAddress:
			return w.serverAt(v)
		}
	}
	return ""
}

// serverAt returns the id of the member at an address, empty for none.
func (w *Watcher) serverAt(address raft.ServerAddress) string {
	for _, s := range w.Servers() {
		if s.Address == address {
			return string(s.ID)
		}
	}
	return ""
}

// campaignMessages are those that Raft logs in each round of an election in which this node stands.
var campaignMessages = []string{
	"entering candidate state",
	"pre-vote campaign failed, waiting for election timeout",
	"pre-vote successful, starting election",
	"Election timeout reached, restarting election",
	"failed to make requestVote RPC",
}

// appendRefusals are the messages that Raft logs if a follower does not take entries.
var appendRefusals = []string{"failed to append to logs", "appendEntries rejected, sending older logs"}

// voteRejection matches the messages that Raft logs if this node refuses its vote.
var voteRejection = regexp.MustCompile(`^rejecting .*vote request`)

// RaftLevelOnce returns the log level of a Raft message, and rate-limits repetitions. A message about an election,
// or a warning or error about failed or refused appends, keeps its level only once per interval. If this node knows
// why it cannot win an election, it logs that cause elsewhere, and its election messages get the debug level.
func (w *Watcher) RaftLevelOnce(level slog.Level, message string, args []any) slog.Level {
	at := w.RaftLevel(level, message, args)
	switch campaign := slices.Contains(campaignMessages, message); {
	case at < slog.LevelInfo:
		return at
	case campaign && w.electionIsFutile():
		return slog.LevelDebug
	case campaign: // log the first election round after each lost leader, and rate-limit the later rounds
		return w.Repeats.Level(at, fmt.Sprint(at, message, w.Leadership.Get().LastLeader, " ", w.serverOf(args)))
	case voteRejection.MatchString(message):
		return w.Repeats.Level(at, fmt.Sprint(at, message, core.RaftLogArgs(args).Get("from"), core.RaftLogArgs(args).Get("candidate")))
	case at < slog.LevelWarn:
		return at
	}
	id := w.serverOf(args)
	refused := slices.Contains(appendRefusals, message)
	if !refused && (id == "" || w.Peer(id).Failures == 0 && !w.failsHeartbeat(raft.ServerID(id)) && !w.IsStuck()) {
		return at
	}
	return w.Repeats.Level(at, message+" "+id)
}

// RaftLevel returns the level at which a message of Raft is logged.
func (w *Watcher) RaftLevel(level slog.Level, message string, args []any) slog.Level {
	if level < slog.LevelWarn {
		return level
	}
	e, known := expectations[strings.TrimSpace(message)]
	if known && (e.expected == nil || e.expected(w, args)) {
		return min(level, e.level)
	}
	return level
}
