package cluster

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// Now returns the time of the cluster: this node's clock if that is right, and otherwise the time that the
// voters have confirmed. The leader stamps entries with it. Now does not block.
func (m *Member) Now() time.Time { return m.time.Read().Now }

// CheckTime returns the time by which login tokens are issued and checked, and a *command.Error if this node's
// clock is wrong. If the error has CodeNoLeader, the voters have not confirmed any time yet, so now is unreliable
// too.
//
// now is the cluster's time, with one exception. If the wall clock of the cluster's only voter has jumped forward,
// the cluster's time ignores the jump, but now follows the wall clock.
func (m *Member) CheckTime() (now time.Time, err error) {
	r := m.time.Read()
	if r.Held && r.Wall.After(r.Now) {
		return r.Wall, nil
	}
	return r.Now, clockFault(r)
}

// TimeDoubt returns the uncertainty of the cluster's time. It is not 0 after a large jump of the only voter's
// clock, or while the voters that respond cannot confirm a time. A leader then refuses writes.
func (m *Member) TimeDoubt() time.Duration { return m.time.Read().Doubt }

// ExpiryPaused reports whether items with a lifetime, such as rules and DIDs, must not expire now, because a wrong
// clock could expire them early. That is the case if the voters have not confirmed the cluster's time, or if the
// timestamps in the Raft log are ahead of it.
func (m *Member) ExpiryPaused() bool {
	r := m.time.Read()
	return !r.Sure() || m.time.logAhead(r) > 0
}

// ConfirmTime tells a cluster's only voter that its wall clock is right. After that clock has jumped, the node
// refuses writes, and this call makes it accept them again. now is the operator's time, which must be within a
// minute of this node's clock. Without a jump, ConfirmTime changes nothing. An error is a *command.Error.
func (m *Member) ConfirmTime(ctx context.Context, now time.Time) error {
	if v := m.core.Leadership.Get(); m.core.Voters() == 1 && v.LeaderID != "" && !v.Leading {
		return command.Errorf(command.CodeInvalidValue, "this node is a learner: confirm the time at the voter %s", core.NameOf(v.LeaderID))
	}
	if !m.time.Confirm(now) {
		return command.Errorf(command.CodeInvalidValue,
			"the clock of %s shows %s, not %s: set the clock that is wrong", m.core.Config.NodeID, showTime(m.time.Read().Wall), showTime(now))
	}
	// Wait for the next clock comparison, which clears the alarm about the jump.
	select {
	case <-m.time.compareSoon():
	case <-ctx.Done():
	case <-m.core.Ctx.Done():
	}
	return nil
}
