package cluster

import (
	"cmp"
	"context"
	"fmt"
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
	Members []MemberStatus `json:"members"`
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

// MemberStatus is one server of the membership.
type MemberStatus struct {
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
	// Vitals holds the member's measurements of itself, and its warnings. It is nil if the member cannot be reached.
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
func (m *Member) Status(ctx context.Context) Status {
	s := m.localStatus()
	v := m.core.Leadership.Get()
	if v.Leading {
		return s
	}
	if v.LeaderAddr == "" {
		return m.statusWithoutLeader(ctx, s)
	}
	if m.watch.LeaderFault() != "" {
		return s
	}
	var leaders Status
	code, err := m.core.AskMember(ctx, v.LeaderID, core.MethodStatus, nil, &leaders)
	if err != nil {
		m.watch.Suspect(v)
	}
	if err != nil || code != command.CodeOK {
		s.Writes = &health.Writes{Cause: health.NoLeader, Reason: core.NameOf(v.LeaderID) + ", which leads, does not answer"}
		return s
	}
	return m.mergeLeaderStatus(s, leaders)
}

// statusWithoutLeader completes the status of a node that receives no heartbeats. If other members name a
// leader and this node can call it, the status includes that leader and its list of members. The status still
// reports that this node refuses writes.
func (m *Member) statusWithoutLeader(ctx context.Context, own Status) Status {
	leader := m.watch.ReportedLeader()
	if leader == "" || !m.watch.Peer(leader).Answered {
		return own
	}
	var leaders Status
	if code, err := m.core.AskMember(ctx, leader, core.MethodStatus, nil, &leaders); err != nil || code != command.CodeOK {
		return own
	}
	s := m.mergeLeaderStatus(own, leaders)
	s.LeaderID = leader
	if !own.Writes.Accepted() {
		s.Writes = own.Writes
	}
	return s
}

// mergeLeaderStatus adds the leader's status to this node's.
func (m *Member) mergeLeaderStatus(s, leaders Status) Status {
	s.Members, s.Membership, s.Writes = leaders.Members, leaders.Membership, leaders.Writes
	s.Unlinked = leaders.Unlinked
	for i := range s.Members {
		if member := &s.Members[i]; member.ID == s.ServerID { // the leader may be unable to poll this node
			member.Reads = m.watch.ReadsOf(member.ID)
			member.Vitals = m.vitalsOf(member.ID)
		}
	}
	s.Alarms = alarm.Merge(leaders.Alarms, s.Alarms)
	if leaders.LastBackup.After(s.LastBackup) {
		s.LastBackup = leaders.LastBackup
	}
	s.LeaderHTTP = cmp.Or(s.LeaderHTTP, leaders.LeaderHTTP)
	return s
}

func (m *Member) localStatus() Status {
	identity := m.core.Identity()
	s := Status{
		NodeID: identity.Name, ServerID: identity.ServerID(), ClusterID: identity.Cluster, Version: m.core.Config.Version,
		Role: RoleJoining, Phase: m.core.Phase(), Applied: m.core.Config.Machine.AppliedIndex(), LastContact: -1, Members: []MemberStatus{},
	}
	s.Writes = new(m.writeStatus())
	c := m.core.Raft()
	if c == nil {
		return s
	}
	v := m.core.Leadership.Get()
	s.Alarms, s.LastBackup = m.core.Alarms.All(), m.watch.LastBackup()
	s.Role, s.Term, s.Commit = m.ownRole(c), c.CurrentTerm(), c.CommitIndex()
	s.LeaderID, s.LeaderHTTP = v.LeaderID, m.directory.sequenceOf(v.LeaderID).GetHttpAddress()
	s.LastContact = m.contactSeconds()
	if v.Leading && v.Ready && !v.Open {
		s.Phase = m.core.FormingMessage()
	}
	s.Membership = m.core.MembershipVersion()
	committed := s.Commit
	// Without a leader, another member may know of a higher commit index than this node does.
	for _, server := range m.core.Others() {
		committed = max(committed, m.watch.Peer(string(server.ID)).Applied)
	}
	for _, server := range m.core.Servers() {
		s.Members = append(s.Members, m.describeMember(server, v, committed))
	}
	if v.Leading {
		all, rules, forming := m.watch.Members(), m.core.Config.Rules(), m.core.IsForming()
		s.Unlinked = voters.Unlinked(all, m.watch.BrokenLinks())
		for i, member := range s.Members {
			if at, found := voters.Find(all, member.ID); found && !at.Voter {
				s.Members[i].Waits = rules.Waits(all, at, forming)
			}
		}
	}
	return s
}

func (m *Member) ownRole(c *core.Raft) string {
	switch c.State() {
	case raft.Leader:
		return RoleLeader
	case raft.Candidate:
		return RoleCandidate
	}
	for _, s := range m.core.Servers() {
		if s.ID == c.ID && s.Suffrage == raft.Voter {
			return RoleFollower
		}
	}
	return RoleLearner
}

// contactSeconds returns the age of the leader's last message, 0 on the leader, or -1 if there was none.
func (m *Member) contactSeconds() float64 {
	if m.core.Raft() == nil {
		return -1
	}
	if m.core.IsLeader() {
		return 0
	}
	age, known := m.LeaderContact()
	if !known {
		return -1
	}
	return age.Seconds()
}

func (m *Member) describeMember(s raft.Server, v core.View, commit uint64) MemberStatus {
	registered := m.directory.sequenceOf(string(s.ID))
	member := MemberStatus{
		ID: string(s.ID), Name: core.NameOf(string(s.ID)), Address: string(s.Address), Role: RoleVoter,
		HTTP: registered.GetHttpAddress(), Version: registered.GetVersion(),
	}
	if s.Suffrage != raft.Voter {
		member.Role = RoleLearner
	}
	applied, reachable := uint64(0), false
	switch {
	case member.ID == m.core.ServerID():
		applied, reachable, member.Contact = m.core.Config.Machine.AppliedIndex(), true, new(float64)
		member.HTTP, member.Version, member.Features = m.core.Config.HTTPAdvertise, m.core.Config.Version, m.core.Config.Features
	case v.Leading:
		p := m.watch.Polls.Get(member.ID)
		applied, reachable, member.Features = p.Applied, p.OK, p.Features
		if !p.At.IsZero() {
			member.Contact = new(time.Since(p.At).Seconds())
		}
		member.UnreachableSince = m.watch.Peer(member.ID).Failing
		member.RoundTrip = m.core.RoundTrip(member.ID)
	default:
		p := m.watch.Peer(member.ID)
		applied, reachable, member.UnreachableSince = p.Applied, p.Answered, p.Failing
	}
	h := m.watch.HealthOf(member.ID)
	reachable = reachable && h.Answers() // the member may have announced its stop after the latest poll
	member.Reachable, member.Writes, member.Fault = reachable, reachable && h.Writes(), h.Fault
	if reachable {
		member.Reads = m.watch.ReadsOf(member.ID)
		member.Vitals = m.vitalsOf(member.ID)
	}
	if reachable && commit > applied {
		member.Lag = commit - applied
	}
	return member
}

func (m *Member) handleStatus(context.Context, []byte) (command.Code, []byte) {
	if !m.core.IsLeader() {
		return command.CodeNotLeader, nil
	}
	return core.Answer(m.localStatus())
}

// BackedUp records the start time of a complete backup by this node, for Status. It returns false if a later
// backup is known.
func (m *Member) BackedUp(begun time.Time) bool { return m.watch.Own.BackedUp(begun) }

// ReportReads records what this node does with default reads, for Status. See MemberStatus.Reads.
func (m *Member) ReportReads(state string) { m.watch.Own.SetReads(state) }

// BackupAlarm raises the alarm that this node cannot make backups. An empty message ends it.
func (m *Member) BackupAlarm(message string) { m.setOwnAlarm(alarm.Backup, message) }

// ArchiveAlarm raises the alarm that this node cannot archive the log. An empty message ends it.
func (m *Member) ArchiveAlarm(message string) { m.setOwnAlarm(alarm.Archive, message) }

func (m *Member) setOwnAlarm(reason, message string) {
	if message == "" {
		m.core.Alarms.Clear(reason, m.core.ServerID())
		return
	}
	m.core.Alarms.Raise(reason, m.core.ServerID(), m.core.Config.NodeID+": "+message)
}

// writeStatus says whether the cluster accepts writes, based only on this node's own information. A follower
// asks its leader instead.
func (m *Member) writeStatus() health.Writes {
	v := m.core.Leadership.Get()
	if err := m.core.Absent(); err != nil {
		return health.Writes{Cause: health.NoMember, Reason: fmt.Sprintf("%s takes no part: %s", m.core.Config.NodeID, err.Message)}
	}
	if reason := m.watch.Blocked(); reason != "" {
		return health.Writes{Cause: health.NoMajority, Reason: reason}
	}
	switch refusal, timeErr := m.watch.Refusal(), m.time.checkReading(m.time.Read()); {
	case !v.Leading && m.watch.LeaderFault() != "":
		return health.Writes{Cause: health.NoLeader, Reason: m.watch.NoLeader().Message}
	case m.core.AddressOf(m.core.ServerID()) == "":
		return health.Writes{Cause: health.NoMember, Reason: m.core.Config.NodeID + " is not a member of the cluster"}
	case v.Leading && (!v.Ready || !v.Open):
		return health.Writes{Cause: health.NotReady, Reason: m.commitStatus().NotReady}
	case v.Leading && timeErr != nil:
		return health.Writes{Cause: health.NotReady, Reason: timeErr.Message}
	case v.Leading && refusal != nil:
		return health.Writes{Cause: health.DiskLow, Reason: refusal.Message}
	case v.Leading:
		return m.majorityStatus()
	case m.watch.NoQuorum() != nil:
		return health.Writes{Cause: health.NoMajority, Reason: m.watch.NoLeader().Message}
	case v.LeaderAddr == "":
		return health.Writes{Cause: health.NoLeader, Reason: m.watch.NoLeader().Message}
	}
	return health.Writes{}
}

// majorityStatus says whether enough voters can store the writes of this leader.
func (m *Member) majorityStatus() health.Writes {
	if err := m.core.LogStall(); err != nil {
		return health.Writes{Cause: health.NoMajority, Reason: m.core.Config.NodeID + ": " + err.Error()}
	}
	all := m.watch.PatientMembers()
	if c := voters.CountOf(all); c.Tolerance() < 0 {
		return health.Writes{Cause: health.NoMajority, Reason: fmt.Sprintf(
			"%d of %d voters can write, %d are needed: %s", c.Writing, c.Voters, c.Needed(), voters.Faults(all))}
	}
	return health.Writes{}
}

// LeaderHTTP returns the URL at which clients reach the leader, or "" if it is not known.
func (m *Member) LeaderHTTP() string {
	v := m.core.Leadership.Get()
	if v.Leading {
		return m.core.Config.HTTPAdvertise
	}
	return m.directory.sequenceOf(v.LeaderID).GetHttpAddress()
}
