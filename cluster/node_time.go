package cluster

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/internal/clock"
	"github.com/dapple-catalogue/dapple/command"
)

// Now returns the time of the cluster: this node's clock if that is right, and otherwise the time that the
// voters have confirmed. The leader stamps entries with it. Now does not block.
func (n *Node) Now() time.Time { return n.time.Read().Now }

// CheckTime returns Now, and a *command.Error if this node's clock is wrong. If a single voter holds its time
// back after a jump, held is how far its clock is ahead of now. With CodeNoLeader, the node has no trusted
// time yet, so now is as doubtful as the clock.
func (n *Node) CheckTime() (now time.Time, held time.Duration, err error) {
	r := n.time.Read()
	if r.Held {
		held = max(0, r.Wall.Sub(r.Now))
	}
	return r.Now, held, clockFault(r)
}

// TimeDoubt returns how much later than the date of a new entry it may prove to be: after a single voter's clock
// has jumped, or while the voters that answer disagree after a restart. Otherwise it returns 0.
func (n *Node) TimeDoubt() time.Duration {
	r := n.time.Read()
	if r.Doubt == 0 {
		return 0
	}
	dated := r.Now
	if logged := n.time.logTime(); logged.After(dated) { // the log time never goes back
		dated = logged
	}
	if doubt := r.Now.Add(r.Doubt).Sub(dated); doubt > clock.Limit {
		return doubt
	}
	return 0
}

// ExpiryPaused reports whether lifetimes must not expire now, because the time is not confirmed or the
// log time is ahead of it.
func (n *Node) ExpiryPaused() bool {
	r := n.time.Read()
	return !r.Known || r.Held || n.time.logAhead() > 0
}

// ConfirmTime tells a single voter that its clock is right after a jump, so expiry resumes. now is the
// operator's time, which must be within a minute of this node's clock. Without a jump, ConfirmTime changes
// nothing. An error is a *command.Error.
func (n *Node) ConfirmTime(ctx context.Context, now time.Time) error {
	if v := n.core.Leadership.Get(); n.core.Voters() == 1 && v.LeaderID != "" && !v.Leading {
		return command.Errorf(command.CodeInvalidValue, "this node is a learner: confirm the time at the voter %s", core.NameOf(v.LeaderID))
	}
	if !n.time.Confirm(now) {
		return command.Errorf(command.CodeInvalidValue,
			"the clock of %s shows %s, not %s: set the clock that is wrong", n.core.Config.NodeID, showTime(n.time.Read().Wall), showTime(now))
	}
	select { // so that the alarm has ended
	case <-n.time.compareSoon():
	case <-ctx.Done():
	case <-n.core.Ctx.Done():
	}
	return nil
}
