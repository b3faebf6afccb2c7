package node

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// The state machine has no clock, so the leader looks in its own state for work that is due, such as expired DIDs,
// and proposes commands for it. Each command is applied with the timestamp of its log entry, which comes from the
// cluster's clock.

// chore is one periodic task of the leader.
type chore struct {
	every time.Duration
	// complaint is the log message for an error of the task. The task runs again at the next interval.
	complaint string
	work      func(context.Context) error
}

// periodicTasks lists the tasks that the leader runs at fixed intervals. Processing replication rules, raising
// the feature level, and promoting or removing members, are not among them: they run in separate loops.
func (n *Node) periodicTasks(cfg *Config) []chore {
	keys := keyRotation{cfg.SigningKeyAge, cfg.Auth.LongestLogin(cfg.Logins.TokenLifetime)}
	return []chore{
		{cfg.ExpiryInterval, "the end of temporary unavailability could not be proposed", n.inSteps(unavailabilityDue)},
		{cfg.ExpiryInterval, "indexes could not be completed", n.inSteps(indexDue)},
		{indexQueueInterval, "new files could not be moved into the metadata index", n.inSteps(indexQueueDue())},
		{cfg.ExpiryInterval, "the end of DIDs could not be proposed", n.inSteps(lifetimesDue)},
		{cfg.ExpiryInterval, "suspicious replicas could not be declared bad", n.inSteps(suspectsDue())},
		{cfg.ExpiryInterval, "signing keys could not be rotated", func(ctx context.Context) error { return n.rotateKeys(ctx, keys) }},
		{cfg.ChangesTrimInterval, "old changes could not be dropped", func(ctx context.Context) error { return n.trimChanges(ctx, &cfg.LeaderWork) }},
		{cfg.DigestInterval, "the states could not be compared", n.digestStates},
	}
}

// ifServingLeader is ifLeading for work that needs kv.PreviousFeatureLevel.
func (n *Node) ifServingLeader(ctx context.Context, complaint string, work func(context.Context) error) {
	if n.hasServedLevel() {
		n.ifLeading(ctx, complaint, work)
	}
}

// ifLeading runs work if this node is the leader, unless expiry is paused because the cluster's clock may be wrong.
// If work fails, ifLeading logs complaint as a warning.
func (n *Node) ifLeading(ctx context.Context, complaint string, work func(context.Context) error) {
	if !n.cluster.IsLeader() || n.cluster.ExpiryPaused() {
		return
	}
	// Do not log an error if this node has lost leadership meanwhile: its proposals are then refused, and the next
	// leader does the work.
	if err := work(ctx); err != nil && ctx.Err() == nil && n.cluster.IsLeader() {
		n.logger.Warn(complaint+"; it is tried again", "error", err)
	}
}

// due is a command that the leader's periodic work needs to propose, such as one that expires DIDs. The zero
// value means that there is nothing to propose.
type due struct {
	number  command.Type
	message proto.Message
	// issuer is the account in whose name the command is proposed, or "" for the cluster itself.
	issuer string
}

// finder looks in a view of the state for the next command that the leader must propose. now is the current
// time in microseconds, and size limits the number of items in the command.
type finder func(v kv.View, now int64, size *stepSize) (due, error)

// inSteps returns a task that proposes the commands that find returns, one after the other, until none is due or
// this node is no longer the leader. If a command fails, the task's next run puts fewer items into each command.
func (n *Node) inSteps(find finder) func(context.Context) error {
	var size stepSize
	return func(ctx context.Context) error {
		err := n.proposeAllDue(ctx, &size, find)
		if err != nil {
			size.recordRefusal()
		}
		return err
	}
}

// slowMember is the maximum time that the leader waits for other members to apply one of its periodic commands
// before it continues. A slower member falls behind instead of holding up the cluster.
const slowMember = 300 * time.Millisecond

// proposeAllDue proposes the commands that find returns, one after the other, until none is due.
//
// Clients' commands queue behind the entries that a member has not applied yet. So before each proposal,
// proposeAllDue waits up to slowMember for the members to apply the last command but one. They then stay busy,
// but have at most two of these commands queued.
func (n *Node) proposeAllDue(ctx context.Context, size *stepSize, find finder) error {
	before := uint64(0) // log index of the command that the members must apply before the next proposal
	for ctx.Err() == nil && n.cluster.IsLeader() && !n.cluster.ExpiryPaused() {
		next, err := n.readState(func(v kv.View) (due, error) { return find(v, n.cluster.Now().UnixMicro(), size) })
		if err != nil || next.message == nil {
			return err
		}
		worked := n.machine.OwnWork()
		r, err := n.proposeAs(ctx, next.issuer, next.number, next.message)
		if err != nil {
			return err
		}
		if pause := size.recordApplyTime(n.machine.OwnWork() - worked); pause > 0 {
			before = r.Index // applying this command was slow, so let the members finish it before proposing the next
			_ = timing.Sleep(ctx, pause)
		}
		if before > 0 {
			wait, cancel := context.WithTimeout(ctx, slowMember)
			n.cluster.AwaitMembers(wait, before)
			cancel()
		}
		before = r.Index
	}
	return nil
}

// proposeOwn proposes an internal command: one that the cluster issues itself, not on behalf of an account.
func (n *Node) proposeOwn(ctx context.Context, t command.Type, message proto.Message) error {
	_, err := n.proposeAs(ctx, "", t, message)
	return err
}

// proposeAs proposes a command in the name of an account. A refusal is an error.
func (n *Node) proposeAs(ctx context.Context, issuer string, t command.Type, message proto.Message) (command.Result, error) {
	payload, err := proto.Marshal(message)
	if err != nil {
		return command.Result{}, err
	}
	r, err := n.cluster.Propose(ctx, t, issuer, payload)
	if err == nil && r.Code != command.CodeOK {
		err = fmt.Errorf("%s is refused with code %d", t, r.Code)
	}
	return r, err
}

// readState calls read with a view of this node's state, and returns its result.
func (n *Node) readState[T any](read func(kv.View) (T, error)) (T, error) {
	v, err := n.machine.View()
	if err != nil {
		var none T
		return none, err
	}
	found, err := read(v)
	if closing := v.Close(); err == nil {
		err = closing
	}
	return found, err
}
