// Package alarm tracks the faults of members that need an operator's attention.
package alarm

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// The reasons for which an alarm is raised. Each is a label value of the Prometheus metric dapple_cluster_alarms.
const (
	// Replication is raised for a member that responds, but accepts none of the pending entries.
	Replication = "replication_stalled"
	// Disk is raised for a member whose data folder is on a nearly full file system.
	Disk = "disk_low"
	// Diverged is raised for a member that has stopped because it holds committed Raft log entries that the rest of
	// the cluster has lost.
	Diverged = "diverged"
	// RolledBack is raised for a member that lacks entries that it had acknowledged: its folder is an older
	// copy.
	RolledBack = "rolled_back"
	// Clock is raised for a member whose clock differs from the clocks of most other members.
	Clock = "clock_differs"
	// Backup is raised for a leader that cannot make the scheduled backups.
	Backup = "backup_failed"
	// Archive is raised for a leader that falls behind in copying the Raft log to the backup storage.
	Archive = "archive_behind"
	// State is raised for a member whose state differs from that of a majority of the voters, or for all
	// members if no majority agrees.
	State = "state_differs"
	// Settings is raised for a member that differs from the leader in a setting that must be equal on all nodes.
	Settings = "settings_differ"
	// ClockJump is raised for a node whose clock has jumped, and that has no other voter to confirm the new
	// time.
	ClockJump = "clock_jumped"
	// LogTime is raised for a leader if the timestamp of the last log entry is ahead of the members' clocks.
	LogTime = "log_time_ahead"
	// OtherCluster is raised for a node that contacts, or is contacted by, nodes of a different cluster.
	OtherCluster = "other_cluster"
	// LeaderUnreachable is raised for a member that receives the leader's heartbeats, but cannot dial the
	// leader.
	LeaderUnreachable = "leader_unreachable"
	// LinkBroken is raised for a voter that cannot open a new connection to another voter, although both run.
	LinkBroken = "link_broken"
	// LeaderBlocked is raised for a voter that has lately given up the leadership, because its entries reached no majority.
	LeaderBlocked = "leader_blocked"
)

// Reasons lists all reasons of alarms, for the labels of the metric.
var Reasons = []string{
	State, Replication, Disk, Diverged, RolledBack, Clock, Backup, Archive, Settings, ClockJump, LogTime, OtherCluster, LeaderUnreachable, LinkBroken,
	LeaderBlocked,
}

// List holds the alarms that a node raises, and logs when each begins and ends. It is safe for concurrent use.
type List struct {
	log *slog.Logger
	mu  sync.Mutex
	all []Alarm // one for each reason and member
}

// NewList returns an empty list.
func NewList(log *slog.Logger) *List { return &List{log: log} }

// Alarm is a fault of a member that needs an operator.
type Alarm struct {
	Reason string `json:"reason"`
	// Member is the server id of the member.
	Member  string    `json:"member"`
	Message string    `json:"message"`
	Since   time.Time `json:"since"`
}

func (a *List) indexOf(reason, member string) int {
	return slices.IndexFunc(a.all, func(x Alarm) bool { return x.Reason == reason && x.Member == member })
}

// Raise begins an alarm, or updates its message.
func (a *List) Raise(reason, member, message string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := a.indexOf(reason, member); i >= 0 {
		a.all[i].Message = message
		return
	}
	a.all = append(a.all, Alarm{Reason: reason, Member: member, Message: message, Since: time.Now()})
	a.log.Error("alarm: "+message, "reason", reason, "member", member)
}

// Clear ends an alarm, if there is one.
func (a *List) Clear(reason, member string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if i := a.indexOf(reason, member); i >= 0 {
		a.all = slices.Delete(a.all, i, i+1)
		a.log.Info("alarm is over", "reason", reason, "member", member)
	}
}

// ClearAll ends all alarms that have the given reason, for every member.
func (a *List) ClearAll(reason string) {
	for _, x := range a.All() {
		a.Clear(reason, x.Member)
	}
}

// Keep drops the alarms of all servers whose ids are not in members.
func (a *List) Keep(members []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = slices.DeleteFunc(a.all, func(x Alarm) bool { return !slices.Contains(members, x.Member) })
}

// All returns the alarms sorted by member and reason.
func (a *List) All() []Alarm {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := slices.Clone(a.all)
	slices.SortFunc(all, func(x, y Alarm) int {
		return cmp.Or(cmp.Compare(x.Member, y.Member), cmp.Compare(x.Reason, y.Reason))
	})
	return all
}

// Of returns the alarms of one member.
func (a *List) Of(member string) (its []Alarm) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, x := range a.all {
		if x.Member == member {
			its = append(its, x)
		}
	}
	return its
}

// Count returns how many members an alarm is raised for.
func (a *List) Count(reason string) (members int) {
	for _, x := range a.All() {
		if x.Reason == reason {
			members++
		}
	}
	return members
}

// Merge returns the alarms of the first list, followed by those that only the second list has.
func Merge(first, second []Alarm) []Alarm {
	all := slices.Clone(first)
	for _, x := range second {
		if !slices.ContainsFunc(all, func(y Alarm) bool { return x.Reason == y.Reason && x.Member == y.Member }) {
			all = append(all, x)
		}
	}
	return all
}
