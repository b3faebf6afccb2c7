package members

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// Change is a membership change that an operator requests.
type Change struct {
	Action voters.Action `json:"action"`
	// Member is the name or the server id of the member. For the action Lead, an empty Member chooses the
	// best follower.
	Member string `json:"member,omitempty"`
	// Membership is Status.Membership as the operator saw it. If the membership has changed since, the change
	// is refused. Empty accepts any membership.
	Membership string `json:"membership,omitempty"`
	// Force allows a membership change after which the failure of one more voter would stop all writes.
	Force bool `json:"force,omitempty"`
	// By is the account that requests the membership change. It appears in log messages.
	By string `json:"by,omitempty"`
}

// ChangeMember asks the leader for a change of the membership, and returns when it is committed. It
// retries while leaders change, until ctx ends. An error is always a *command.Error:
// CodeKeyNotFound for an unknown member, CodeVersionMismatch if the membership has changed,
// CodeUnsupportedOperation if the change would do harm.
//
// index is that of the log entry that has made the change. If the change needed no entry, it is the leader's commit index.
func (m *Members) ChangeMember(ctx context.Context, c Change) (index uint64, _ error) {
	ctx, cancel := m.Bounded(ctx)
	defer cancel()
	for {
		if err := m.watch.Unable(); err != nil {
			return 0, err
		}
		v := m.Leadership.Get()
		var err *command.Error
		switch {
		case v.Leading:
			index, err = m.changeAsLeader(ctx, v, c)
		case v.LeaderAddr != "":
			index, err = m.callChange(ctx, v, c)
		default:
			err = m.watch.NoLeader()
		}
		if err == nil {
			return index, nil
		}
		again := err.Code == command.CodeNotLeader || err.Code == command.CodeNoLeader || err.Code == command.CodeNotReady
		if !again || !m.AwaitView(ctx, v, core.Jitter(join.JoinPause)) {
			return 0, err
		}
	}
}

// callChange forwards a request to change the cluster membership to the leader.
func (m *Members) callChange(ctx context.Context, v core.View, c Change) (index uint64, _ *command.Error) {
	body, err := json.Marshal(c)
	if err != nil {
		return 0, command.Errorf(command.CodeInternal, "%v", err)
	}
	code, body, err := m.CallMember(ctx, v.LeaderID, core.MethodChange, body)
	var lost *transport.CallError
	switch {
	case errors.As(err, &lost) && !lost.Sent:
		m.watch.Suspect(v)
		return 0, &command.Error{Code: command.CodeNoLeader, Message: "the leader cannot be reached", Err: err}
	case err != nil:
		return 0, &command.Error{
			Code: command.CodeUnknownOutcome, Message: "the leader did not answer: look at the members before you repeat it", Err: err,
		}
	case code != command.CodeOK:
		return 0, command.Errorf(code, "%s", body)
	}

	index, _ = binary.Uvarint(body)
	return index, nil
}

// HandleChange serves a request to change the cluster membership that another node has forwarded. It makes the
// change only if this node is the leader.
func (m *Members) HandleChange(ctx context.Context, body []byte) (command.Code, []byte) {
	var c Change
	if err := json.Unmarshal(body, &c); err != nil {
		return command.CodeInvalidValue, nil
	}
	index, err := m.changeAsLeader(ctx, m.Leadership.Get(), c)
	if err != nil {
		return err.Code, []byte(err.Message)
	}
	return command.CodeOK, binary.AppendUvarint(nil, index)
}

// changeAsLeader carries out an operator's change, and returns its position in the log.
func (m *Members) changeAsLeader(ctx context.Context, v core.View, c Change) (uint64, *command.Error) {
	index, err := m.changeMember(ctx, v, c)
	if err != nil {
		return 0, err
	}
	return cmp.Or(index, m.Raft().CommitIndex()), nil
}

// changeMember checks and carries out an operator's change of the cluster membership. It runs on the leader.
// It returns the index of the log entry, or 0 if it has appended none.
func (m *Members) changeMember(ctx context.Context, v core.View, c Change) (index uint64, _ *command.Error) {
	if !v.Leading || !v.Ready {
		return 0, command.Errorf(command.CodeNotLeader, "the leader has just changed")
	}
	if err := m.membership.lock(ctx); err != nil {
		return 0, err
	}
	defer m.membership.unlock()
	m.watch.Probe()
	all := m.watch.Members()
	s, found := voters.Find(all, c.Member)
	if c.Membership != "" && c.Membership != m.MembershipVersion() {
		return 0, m.ifStillLeader(ctx, checkRepeatedChange(c, s, found))
	}
	if c.Action == Lead && (found || c.Member == "") {
		return 0, m.MoveLeadership(ctx, s)
	}
	if !found {
		return 0, m.ifStillLeader(ctx, command.Errorf(command.CodeKeyNotFound, "the cluster has no member %s", c.Member))
	}
	if c.Action == voters.Promote {
		switch {
		case s.Voter && s.Stays == "":
			return 0, m.ifStillLeader(ctx, nil)
		case s.Stays == watch.StaysByFlag:
			return 0, refuseByFlag(s)
		// Do not promote a reachable learner until it is known to have caught up with the log. It may lag, or this
		// leader may not have measured its progress yet.
		case s.Answers() && !s.CaughtUp:
			return 0, command.Errorf(command.CodeNotReady, "%s is still catching up: promote it when it has", s.Name)
		}
	}
	if err := voters.Check(all, c.Action, s, c.Force); err != nil {
		return 0, command.Errorf(command.CodeUnsupportedOperation, "%v", err)
	}
	return m.changeChecked(ctx, c, s)
}

// ifStillLeader returns outcome, a result that was derived from this node's view of the membership, once a
// majority has confirmed that this node is still the leader. Otherwise it returns the error of the confirmation: a
// deposed leader's view may contain a change that never commits. The caller holds the lock m.membership.
func (m *Members) ifStillLeader(ctx context.Context, outcome *command.Error) *command.Error {
	if _, err := m.read.Confirm(ctx); err != nil {
		return err
	}
	return outcome
}

// checkRepeatedChange handles a request whose expected version of the cluster membership is out of date. If the
// requested change is already in effect, it returns nil, because the request may be a retry after a lost response.
// Otherwise it returns CodeVersionMismatch.
func checkRepeatedChange(c Change, s voters.Server, found bool) *command.Error {
	switch {
	case c.Action == voters.Remove && !found, c.Action == voters.Promote && s.Voter, c.Action == voters.Demote && !s.Voter && s.Stays != "":
		return nil
	}
	return command.Errorf(command.CodeVersionMismatch, "the membership has changed since you looked: look again, then repeat the command")
}

// changeChecked promotes, demotes or removes the member s. The caller must have checked that the change is safe
// for the cluster (voters.Check).
func (m *Members) changeChecked(ctx context.Context, c Change, s voters.Server) (index uint64, _ *command.Error) {
	// To change the leader itself, transfer leadership first, so that writes continue. The caller then retries
	// at the next leader.
	if s.ID == m.ServerID() {
		if err := m.MoveLeadership(ctx, voters.Server{}); err != nil {
			return 0, err
		}
		return 0, command.Errorf(command.CodeNotLeader, "%s has handed over the leadership", s.Name)
	}
	stays := ""
	if c.Action == voters.Demote {
		stays = watch.StaysByWord
	}
	if c.Action != voters.Remove {
		if err := m.TellLearner(ctx, s, stays != ""); err != nil {
			return 0, err
		}
	}
	index, err := m.commitChange(c.Action, s, "asked by "+c.By)
	m.watch.Polls.Doubt(s.ID, stays)
	return index, err
}

// commitChange passes a membership change to Raft, waits until it is committed, and returns its index.
// The caller holds m.membership.
func (m *Members) commitChange(a voters.Action, s voters.Server, why string) (index uint64, _ *command.Error) {
	r, id := m.Raft(), raft.ServerID(s.ID)
	var f raft.IndexFuture
	switch a {
	case voters.Remove:
		f = r.RemoveServer(id, 0, core.EnqueueTime)
	case voters.Promote:
		f = r.AddVoter(id, raft.ServerAddress(m.AddressOf(s.ID)), 0, core.EnqueueTime)
	case voters.Demote:
		f = r.DemoteVoter(id, 0, core.EnqueueTime)
	default:
		return 0, command.Errorf(command.CodeInvalidValue, "%q is not a change of a member", a)
	}
	if err := m.Change(f); err != nil {
		code := command.CodeUnknownOutcome
		if replication.SurelyNotDone(err) {
			code = command.CodeNotLeader
		}
		return 0, command.Errorf(code, "%v", err)
	}
	m.Log.Info("the membership has changed", "action", a, "member", s.ID, "why", why, "voters", m.Voters())
	return f.Index(), nil
}

// FollowRules makes the membership changes that need no operator, such as promoting a learner that has caught up,
// or demoting a voter. It reports whether a learner is waiting for its promotion.
func (m *Members) FollowRules(epoch context.Context) (joining bool) {
	if !m.membership.tryLock() {
		return true // another membership change is in progress, so the membership is not final yet
	}
	defer m.membership.unlock()
	rules := m.Config.Rules()
	for epoch.Err() == nil {
		all := m.watch.Members()
		action, s, due := rules.Next(all, m.IsForming())
		if !due {
			return slices.ContainsFunc(all, func(s voters.Server) bool { return !s.Voter && s.Stays == "" && s.Answers() })
		}
		// The member to demote is this leader. Transfer leadership, and let the next leader demote it.
		if s.ID == m.ServerID() {
			next, found := voters.Successor(all, s.ID)
			return found && m.TransferTo(epoch, next.ID) == nil
		}
		if _, err := m.commitChange(action, s, "by the rules"); err != nil {
			m.Log.Warn("the membership was not changed", "action", action, "member", s.ID, "error", err)
			return true
		}
	}
	return false
}
