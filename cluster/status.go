package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/vitals"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
)

// Roles of a node.
const (
	RoleLeader    = "leader"
	RoleFollower  = "follower"
	RoleCandidate = "candidate"
	RoleLearner   = "learner" // a member that replicates the log but does not vote
	RoleJoining   = "joining" // a node that is not a member yet
	RoleVoter     = "voter"   // used in Member.Role for a leader, follower or candidate
)

// Status describes a node and its cluster, as seen by that node.
type Status struct {
	NodeID     string `json:"node_id"`
	ServerID   string `json:"server_id"`
	ClusterID  string `json:"cluster_id,omitempty"` // in hexadecimal
	Version    string `json:"version"`
	Role       string `json:"role"`
	Phase      string `json:"phase,omitempty"` // the step that a joining node or a forming cluster waits for
	LeaderID   string `json:"leader_id,omitempty"`
	LeaderHTTP string `json:"leader_http,omitempty"`
	Term       uint64 `json:"term"`
	Commit     uint64 `json:"commit_index"`
	Applied    uint64 `json:"applied_index"`
	// LastContact is the age of the leader's last message in seconds: 0 on the leader, negative if
	// there was none.
	LastContact float64 `json:"last_contact_seconds"`
	// Membership is a digest of the members and their roles, which changes whenever they do.
	Membership string `json:"membership,omitempty"`
	// Members is the leader's list or, without a leader, this node's own.
	Members []Member `json:"members"`
	// Alarms are the faults of members that need an operator: as the leader and this node see them.
	Alarms []alarm.Alarm `json:"alarms,omitempty"`
	// Writes says whether the cluster accepts writes; nil in the response of a leader that runs an earlier
	// version.
	Writes *health.Writes `json:"writes,omitempty"`
	// LastBackup is the start time of the last complete backup known to any member; zero for none.
	LastBackup time.Time `json:"last_backup,omitzero"`
	// Unlinked is the number by which broken links between voters lower the number of voters that may fail.
	Unlinked int `json:"unlinked,omitempty"`
}

// Spare returns how many more voters may fail, given their health and the links between them. It is negative if the
// cluster accepts no writes, which broken links alone do not cause.
func (s Status) Spare() int {
	tolerance := s.Voters().Tolerance()
	return max(tolerance-s.Unlinked, min(tolerance, 0))
}

// Member is one server of the membership.
type Member struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Address   string `json:"address"`
	HTTP      string `json:"http,omitempty"`
	Version   string `json:"version,omitempty"`
	Role      string `json:"role"`        // voter or learner
	Lag       uint64 `json:"lag_entries"` // number of committed entries that the member has not applied; valid if Reachable
	Reachable bool   `json:"reachable"`
	// Features is the newest feature level that the member knows, 0 if it is not known.
	Features uint64 `json:"features,omitempty"`
	// UnreachableSince is the time since which calls to the member have failed, or zero if the last one
	// succeeded.
	UnreachableSince time.Time `json:"unreachable_since,omitzero"`
	// Contact is the number of seconds since the member last responded to the leader; nil if unknown.
	Contact *float64 `json:"contact,omitempty"`
	// RoundTrip is the time of a round trip from the leader to the member, or 0 if it is unknown.
	RoundTrip time.Duration `json:"round_trip,omitempty"`
	// Waits says why a learner is not promoted yet.
	Waits string `json:"waits,omitempty"`
	// Writes is set if the member is healthy enough to count towards the majority that commits writes. Fault
	// describes the member's problem, or is empty.
	Writes bool   `json:"writes,omitempty"`
	Fault  string `json:"fault,omitempty"`
	// Reads is "refused" or "fall_back" while the member cannot serve default reads fresh.
	Reads string `json:"reads,omitempty"`
	// Vitals holds the member's measurements of itself, and its warnings. It is nil if the member cannot be reached,
	// or runs an earlier version.
	Vitals *vitals.Report `json:"vitals,omitempty"`
}

// Voters counts the voters, those that can be reached, and those that can write.
func (s Status) Voters() (c voters.Count) {
	for _, m := range s.Members {
		if m.Role != RoleVoter {
			continue
		}
		c.Voters++
		if m.Reachable {
			c.Reachable++
		}
		if m.Writes {
			c.Writing++
		}
	}
	return c
}

// Status returns the node's status. If another node leads, it asks that one for the members, within
// ctx and the time limit of a call.
func (n *Node) Status(ctx context.Context) Status {
	s := n.localStatus()
	v := n.core.Leadership.Get()
	if v.Leading {
		return s
	}
	if v.LeaderAddr == "" {
		return n.statusWithoutLeader(ctx, s)
	}
	if n.watch.LeaderFault() != "" {
		return s
	}
	var leaders Status
	code, err := n.core.AskMember(ctx, v.LeaderID, core.MethodStatus, nil, &leaders)
	if err != nil {
		n.watch.Suspect(v)
	}
	if err != nil || code != command.CodeOK {
		s.Writes = &health.Writes{Cause: health.NoLeader, Reason: core.NameOf(v.LeaderID) + ", which leads, does not answer"}
		return s
	}
	return n.mergeLeaderStatus(ctx, s, leaders)
}

// statusWithoutLeader completes the status of a node that receives no heartbeats. If other members name a
// leader and this node can call it, the status includes that leader and its list of members. The status still
// reports that this node refuses writes.
func (n *Node) statusWithoutLeader(ctx context.Context, own Status) Status {
	leader := n.watch.ReportedLeader()
	if leader == "" || !n.watch.Peer(leader).Answered {
		return own
	}
	var leaders Status
	if code, err := n.core.AskMember(ctx, leader, core.MethodStatus, nil, &leaders); err != nil || code != command.CodeOK {
		return own
	}
	s := n.mergeLeaderStatus(ctx, own, leaders)
	s.LeaderID = leader
	if !own.Writes.Accepted() {
		s.Writes = own.Writes
	}
	return s
}

// mergeLeaderStatus adds the leader's status to this node's.
func (n *Node) mergeLeaderStatus(ctx context.Context, s, leaders Status) Status {
	s.Members, s.Membership, s.Writes = leaders.Members, leaders.Membership, leaders.Writes
	s.Unlinked = leaders.Unlinked
	for i := range s.Members {
		if m := &s.Members[i]; m.ID == s.ServerID { // the leader may be unable to poll this node
			m.Reads = n.watch.ReadsOf(m.ID)
		}
	}
	n.completeVitals(ctx, &s)
	s.Alarms = alarm.Merge(leaders.Alarms, s.Alarms)
	if leaders.LastBackup.After(s.LastBackup) {
		s.LastBackup = leaders.LastBackup
	}
	s.LeaderHTTP = cmp.Or(s.LeaderHTTP, leaders.LeaderHTTP)
	if s.Writes == nil {
		s.inferMissingFields(n.core.Config.Version, n.core.Config.Features)
	}
	return s
}

// inferMissingFields completes the status from a leader of an earlier version, which reports neither feature
// levels nor whether writes are accepted. Members that run this program's version get this program's feature
// level.
func (s *Status) inferMissingFields(version string, features uint64) {
	for i := range s.Members {
		m := &s.Members[i]
		if m.Features == 0 && (m.ID == s.ServerID || m.Version == version) {
			m.Features = features
		}
		low := slices.ContainsFunc(s.Alarms, func(a alarm.Alarm) bool {
			return a.Member == m.ID && (a.Reason == alarm.Disk || a.Reason == alarm.Replication)
		})
		m.Writes = m.Reachable && !low
	}
	s.Writes = &health.Writes{}
	if c := s.Voters(); c.Tolerance() < 0 {
		s.Writes = &health.Writes{Cause: health.NoMajority, Reason: c.Advice()}
	}
}

func (n *Node) localStatus() Status {
	m := n.core.Identity()
	s := Status{
		NodeID: m.Name, ServerID: m.ServerID(), ClusterID: m.Cluster, Version: n.core.Config.Version,
		Role: RoleJoining, Phase: n.core.Phase(), Applied: n.core.Config.Machine.AppliedIndex(), LastContact: -1, Members: []Member{},
	}
	s.Writes = new(n.writeStatus())
	c := n.core.Raft()
	if c == nil {
		return s
	}
	v := n.core.Leadership.Get()
	s.Alarms, s.LastBackup = n.core.Alarms.All(), n.watch.LastBackup()
	s.Role, s.Term, s.Commit = n.ownRole(c), c.CurrentTerm(), c.CommitIndex()
	s.LeaderID, s.LeaderHTTP = v.LeaderID, n.directory.sessionOf(v.LeaderID).GetHttpAddress()
	s.LastContact = n.contactSeconds()
	if v.Leading && v.Ready && !v.Open {
		s.Phase = n.core.FormingMessage()
	}
	s.Membership = n.core.MembershipVersion()
	committed := s.Commit
	// Without a leader, another member may know of a higher commit index than this node does.
	for _, server := range n.core.Others() {
		committed = max(committed, n.watch.Peer(string(server.ID)).Applied)
	}
	for _, server := range n.core.Servers() {
		s.Members = append(s.Members, n.describeMember(server, v, committed))
	}
	if v.Leading {
		all, rules, forming := n.watch.Members(), n.core.Config.Rules(), n.core.IsForming()
		s.Unlinked = voters.Unlinked(all, n.watch.BrokenLinks())
		for i, m := range s.Members {
			if at, found := voters.Find(all, m.ID); found && !at.Voter {
				s.Members[i].Waits = rules.Waits(all, at, forming)
			}
		}
	}
	return s
}

func (n *Node) ownRole(c *core.Raft) string {
	switch c.State() {
	case raft.Leader:
		return RoleLeader
	case raft.Candidate:
		return RoleCandidate
	}
	for _, s := range n.core.Servers() {
		if s.ID == c.ID && s.Suffrage == raft.Voter {
			return RoleFollower
		}
	}
	return RoleLearner
}

// contactSeconds returns the age of the leader's last message, 0 on the leader, or -1 if there was none.
func (n *Node) contactSeconds() float64 {
	if n.core.Raft() == nil {
		return -1
	}
	if n.core.IsLeader() {
		return 0
	}
	age, known := n.LeaderContact()
	if !known {
		return -1
	}
	return age.Seconds()
}

func (n *Node) describeMember(s raft.Server, v core.View, commit uint64) Member {
	registered := n.directory.sessionOf(string(s.ID))
	m := Member{
		ID: string(s.ID), Name: core.NameOf(string(s.ID)), Address: string(s.Address), Role: RoleVoter,
		HTTP: registered.GetHttpAddress(), Version: registered.GetVersion(),
	}
	if s.Suffrage != raft.Voter {
		m.Role = RoleLearner
	}
	applied, reachable := uint64(0), false
	switch {
	case m.ID == n.core.ServerID():
		applied, reachable, m.Contact = n.core.Config.Machine.AppliedIndex(), true, new(float64)
		m.HTTP, m.Version, m.Features = n.core.Config.HTTPAdvertise, n.core.Config.Version, n.core.Config.Features
	case v.Leading:
		p := n.watch.Polls.Get(m.ID)
		applied, reachable, m.Features = p.Applied, p.OK, p.Features
		if !p.At.IsZero() {
			m.Contact = new(time.Since(p.At).Seconds())
		}
		m.UnreachableSince = n.watch.Peer(m.ID).Failing
		m.RoundTrip = n.core.RoundTrip(m.ID)
	default:
		p := n.watch.Peer(m.ID)
		applied, reachable, m.UnreachableSince = p.Applied, p.Answered, p.Failing
	}
	h := n.watch.HealthOf(m.ID)
	reachable = reachable && h.Answers() // the member may have announced its stop after the latest poll
	m.Reachable, m.Writes, m.Fault = reachable, reachable && h.Writes(), h.Fault
	if reachable {
		m.Reads = n.watch.ReadsOf(m.ID)
		m.Vitals = n.vitalsOf(m.ID)
	}
	if reachable && commit > applied {
		m.Lag = commit - applied
	}
	return m
}

func (n *Node) handleStatus(context.Context, []byte) (command.Code, []byte) {
	if !n.core.IsLeader() {
		return command.CodeNotLeader, nil
	}
	return core.Answer(n.localStatus())
}

// BackedUp records the start time of a complete backup by this node, for Status. It returns false if a later
// backup is known.
func (n *Node) BackedUp(begun time.Time) bool { return n.watch.Own.BackedUp(begun) }

// ReportReads records what this node does with default reads, for Status. See Member.Reads.
func (n *Node) ReportReads(state string) { n.watch.Own.SetReads(state) }

// BackupAlarm raises the alarm that this node cannot make backups. An empty message ends it.
func (n *Node) BackupAlarm(message string) { n.setOwnAlarm(alarm.Backup, message) }

// ArchiveAlarm raises the alarm that this node cannot archive the log. An empty message ends it.
func (n *Node) ArchiveAlarm(message string) { n.setOwnAlarm(alarm.Archive, message) }

func (n *Node) setOwnAlarm(reason, message string) {
	if message == "" {
		n.core.Alarms.Clear(reason, n.core.ServerID())
		return
	}
	n.core.Alarms.Raise(reason, n.core.ServerID(), n.core.Config.NodeID+": "+message)
}

// writeStatus says whether the cluster accepts writes, based only on this node's own information. A follower
// asks its leader instead.
func (n *Node) writeStatus() health.Writes {
	v := n.core.Leadership.Get()
	if err := n.core.Absent(); err != nil {
		return health.Writes{Cause: health.NoMember, Reason: fmt.Sprintf("%s takes no part: %s", n.core.Config.NodeID, err.Message)}
	}
	if reason := n.watch.Blocked(); reason != "" {
		return health.Writes{Cause: health.NoMajority, Reason: reason}
	}
	switch refusal, timeErr := n.watch.Refusal(), n.time.checkReading(n.time.Read()); {
	case !v.Leading && n.watch.LeaderFault() != "":
		return health.Writes{Cause: health.NoLeader, Reason: n.watch.NoLeader().Message}
	case n.core.AddressOf(n.core.ServerID()) == "":
		return health.Writes{Cause: health.NoMember, Reason: n.core.Config.NodeID + " is not a member of the cluster"}
	case v.Leading && (!v.Ready || !v.Open):
		return health.Writes{Cause: health.NotReady, Reason: n.commitStatus().NotReady}
	case v.Leading && timeErr != nil:
		return health.Writes{Cause: health.NotReady, Reason: timeErr.Message}
	case v.Leading && refusal != nil:
		return health.Writes{Cause: health.DiskLow, Reason: refusal.Message}
	case v.Leading:
		return n.majorityStatus()
	case n.watch.NoQuorum() != nil:
		return health.Writes{Cause: health.NoMajority, Reason: n.watch.NoLeader().Message}
	case v.LeaderAddr == "":
		return health.Writes{Cause: health.NoLeader, Reason: n.watch.NoLeader().Message}
	}
	return health.Writes{}
}

// majorityStatus says whether enough voters can store the writes of this leader.
func (n *Node) majorityStatus() health.Writes {
	if err := n.core.LogStall(); err != nil {
		return health.Writes{Cause: health.NoMajority, Reason: n.core.Config.NodeID + ": " + err.Error()}
	}
	all := n.watch.PatientMembers()
	if c := voters.CountOf(all); c.Tolerance() < 0 {
		return health.Writes{Cause: health.NoMajority, Reason: fmt.Sprintf(
			"%d of %d voters can write, %d are needed: %s", c.Writing, c.Voters, c.Needed(), voters.Faults(all))}
	}
	return health.Writes{}
}

// LeaderHTTP returns the URL at which clients reach the leader, or "" if it is not known.
func (n *Node) LeaderHTTP() string {
	v := n.core.Leadership.Get()
	if v.Leading {
		return n.core.Config.HTTPAdvertise
	}
	return n.directory.sessionOf(v.LeaderID).GetHttpAddress()
}
