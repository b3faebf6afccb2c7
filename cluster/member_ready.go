package cluster

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
)

// Missing is a member that does not respond.
type Missing struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`
}

// Ready returns nil if the cluster accepts writes, this node has applied everything that was committed
// when it was called, and its clock is not wrong. Otherwise it returns a *command.Error with the reason.
func (m *Member) Ready(ctx context.Context) error {
	_, err := m.ReadyWithout(ctx)
	return err
}

// ReadyWithout checks the node's readiness as Ready does, and also returns the members that the leader cannot reach.
func (m *Member) ReadyWithout(ctx context.Context) ([]Missing, error) {
	if err := m.core.Gone(); err != nil {
		return nil, err
	}
	if phase := m.core.Phase(); phase != "" {
		return nil, command.Errorf(command.CodeNotReady, "%s", phase)
	}
	if err := m.CheckStall(); err != nil {
		return nil, err
	}
	v := m.core.Leadership.Get()
	var c commitMessage
	switch {
	case v.Leading:
		c = m.commitStatus()
		c.NotReady = cmp.Or(m.watch.Blocked(), c.NotReady) // the followers stay ready, because they still serve reads
	case v.LeaderAddr == "" || m.watch.NoQuorum() != nil:
		return nil, m.watch.NoLeader()
	default:
		code, err := m.core.AskMember(ctx, v.LeaderID, core.MethodCommit, nil, &c)
		if err != nil {
			m.watch.Suspect(v)
			return nil, &command.Error{Code: command.CodeNotReady, Message: "the leader cannot be reached", Err: err}
		}
		if code != command.CodeOK {
			return nil, command.Errorf(command.CodeNotReady, "the leader answers with %s", code)
		}
	}
	if c.NotReady != "" {
		return nil, command.Errorf(command.CodeNotReady, "%s", c.NotReady)
	}
	if err := m.AwaitUnlessStalled(ctx, c.Commit); err != nil {
		return nil, &command.Error{Code: command.CodeNotReady, Err: err, Message: "this node has not caught up with the leader"}
	}
	if err := m.time.checkClock(ctx); err != nil {
		return nil, err
	}
	return c.Missing, nil
}

// TimeForLeader returns the timeout of a call to the leader. It extends onLAN, the timeout that suits a local
// network, to allow for the heartbeat timeout and the round-trip time to the leader.
func (m *Member) TimeForLeader(onLAN time.Duration) time.Duration {
	if v := m.core.Leadership.Get(); v.LeaderID != "" && !v.Leading {
		return m.core.TimeFor(v.LeaderID, onLAN)
	}
	return onLAN
}

// missingMembers returns the members that this leader cannot reach.
func (m *Member) missingMembers() (all []Missing) {
	for _, s := range m.core.Others() {
		if p := m.watch.Peer(string(s.ID)); !p.Failing.IsZero() {
			all = append(all, Missing{Name: core.NameOf(string(s.ID)), Since: p.Failing})
		}
	}
	return all
}

// commitStatus returns the leader's response to a node that asks for the commit index (MethodCommit): that index,
// or the reason why the cluster does not accept writes yet.
func (m *Member) commitStatus() commitMessage {
	v := m.core.Leadership.Get()
	c, now := m.core.Raft(), m.time.Read()
	switch {
	case c == nil || !v.Leading:
		return commitMessage{NotReady: "the leader has just changed"}
	case !now.Held && now.Doubt > 0:
		// The voters have not confirmed the cluster's time, so the leader cannot timestamp writes and reports that it
		// is not ready. The exception is a one-voter cluster after a clock jump: it stays ready, so that the operator
		// can reach it and confirm the time.
		return commitMessage{NotReady: m.time.checkReading(now).Message}
	case !v.Ready:
		return commitMessage{NotReady: "the new leader has not caught up"}
	case !v.Open:
		return commitMessage{NotReady: m.core.FormingMessage()}
	case !now.Known:
		return commitMessage{NotReady: "the leader has not compared its clock with the voters yet"}
	}
	return commitMessage{Commit: c.CommitIndex(), Missing: m.missingMembers()}
}

func (m *Member) handleCommit(context.Context, []byte) (command.Code, []byte) {
	return core.Answer(m.commitStatus())
}

type commitMessage struct {
	Commit uint64 `json:"commit"`
	// Missing are the members that the leader cannot reach.
	Missing []Missing `json:"missing,omitempty"`
	// NotReady says why the cluster does not accept writes yet.
	NotReady string `json:"not_ready,omitempty"`
}

// awaitPause is the time that AwaitMembers waits before it asks a member for its applied index again. It is short
// compared with the time that a member takes to apply the awaited commands.
const awaitPause = 2 * time.Millisecond

// AwaitMembers waits until the other members have applied the log up to index, or until ctx ends. It skips
// members that do not respond, or that were lagging at the last poll.
func (m *Member) AwaitMembers(ctx context.Context, index uint64) {
	var waiting sync.WaitGroup
	for _, s := range m.core.Others() {
		if p := m.watch.Polls.Get(string(s.ID)); !p.OK || !p.State.CaughtUp {
			continue
		}
		waiting.Go(func() {
			for {
				var a watch.PollMessage
				code, err := m.core.AskMemberLong(ctx, string(s.ID), core.MethodPoll, nil, &a)
				if err != nil || code != command.CodeOK || a.Applied >= index {
					return
				}
				m.core.Sleep(awaitPause, ctx.Done())
			}
		})
	}
	waiting.Wait()
}
