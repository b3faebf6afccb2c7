package members

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// learnerTime is the timeout, on a LAN, of the call that tells a member whether it must stay a learner (a
// non-voting member). It includes disk syncs, because the member stores the setting before it responds.
const learnerTime = 2 * time.Second

// learnerMessage tells a member whether it must stay a learner.
type learnerMessage struct {
	Learner bool `json:"learner"`
}

// TellLearner tells a member whether it must stay a learner. The member stores that in its node file, and
// reports it to each later leader in its responses to polls.
func (m *Members) TellLearner(ctx context.Context, s voters.Server, learner bool) *command.Error {
	ctx, cancel := context.WithTimeout(ctx, m.TimeFor(s.ID, learnerTime))
	defer cancel()
	code, err := m.AskMemberLong(ctx, s.ID, core.MethodLearner, learnerMessage{learner}, &struct{}{})
	switch {
	case err != nil && learner:
		return command.Errorf(command.CodeUnsupportedOperation, "%s cannot be reached, and would get its vote back later: remove it instead", s.Name)
	case err != nil:
		return command.Errorf(command.CodeUnsupportedOperation, "%s cannot be reached: %v", s.Name, err)
	case code == command.CodeUnsupportedOperation:
		return refuseByFlag(s)
	// Any other refusal is worth a retry: the member may not know yet that this node is the leader.
	case code != command.CodeOK:
		return command.Errorf(command.CodeNotReady, "%s did not hear whether it is to vote (%s): repeat the command", s.Name, code)
	}
	return nil
}

func refuseByFlag(s voters.Server) *command.Error {
	return command.Errorf(command.CodeUnsupportedOperation, "%s stays a learner, because %s; restart it without the flag", s.Name, watch.StaysByFlag)
}

// HandleLearner records whether this node must stay a learner.
func (m *Members) HandleLearner(ctx context.Context, body []byte) (command.Code, []byte) {
	var q learnerMessage
	if err := json.Unmarshal(body, &q); err != nil {
		return command.CodeInvalidValue, nil
	}
	if leader := m.Leadership.Get().LeaderID; leader == "" || !transport.PeerOf(ctx).Is(leader) {
		return command.CodeAccessDenied, nil
	}
	if m.Config.Learner && !q.Learner {
		return command.CodeUnsupportedOperation, nil
	}
	if err := m.UpdateIdentity(func(identity *nodefile.Identity) { identity.Learner = q.Learner }); err != nil {
		return command.CodeInternal, []byte(fmt.Sprintf("%s was not written", nodefile.IdentityName))
	}
	return core.Answer(struct{}{})
}
