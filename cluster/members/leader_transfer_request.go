package members

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
)

// Lead is the action that transfers leadership to another voter. Package voters defines the other actions.
const Lead voters.Action = "lead"

// MoveLeadership transfers leadership to the voter s, or to the best voter if s is the zero value. It refuses a
// voter that is too unhealthy to lead, unless this node is also too unhealthy to lead.
func (m *Members) MoveLeadership(ctx context.Context, s voters.Server) *command.Error {
	own := m.watch.HealthOf(m.ServerID())
	found := s.Voter && s.Answers()
	anyVoter := s.ID == ""
	if anyVoter {
		s, found = voters.Successor(m.watch.Members(), m.ServerID())
	}
	switch {
	case s.ID == m.ServerID():
		return nil
	case s.ID == "":
		return command.Errorf(command.CodeUnsupportedOperation, "no other voter can be reached that could lead")
	case !found:
		return command.Errorf(command.CodeUnsupportedOperation, "%s cannot lead: it has no vote, or cannot be reached", s.Name)
	case own.Leads() && !s.Leads():
		return command.Errorf(command.CodeUnsupportedOperation, "%s cannot lead: %s", s.Name, s.Fault)
	}
	switch err := m.TransferTo(ctx, s.ID); {
	case errors.Is(err, raft.ErrNotLeader):
		return command.Errorf(command.CodeNotLeader, "the leader has just changed")
	case anyVoter && m.knowsOtherLeader(): // a slow successor can lose its election to a third voter
		return nil
	case err != nil:
		return command.Errorf(command.CodeUnsupportedOperation, "%s did not take over: %v; repeat the command", s.Name, err)
	}
	return nil
}

func (m *Members) knowsOtherLeader() bool {
	leader := m.Leadership.Get().LeaderID
	return leader != "" && leader != m.ServerID()
}
