package write

import (
	"context"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/overload"
	"github.com/dapple-catalogue/dapple/command"
)

// Propose appends a command to the log from any node, and returns its result once the leader has applied it.
// A command that the catalogue refuses is a Result whose code is not CodeOK, not an error. An error is always
// a *command.Error. Without a deadline in ctx, Propose waits for Config.ProposeTimeout. The payload must not
// change until Propose returns. A Result with CodeQueueFull means that the log entry was full: the command was not
// executed, and may be proposed again.
func (w *Writer) Propose(ctx context.Context, t command.Type, issuer string, payload []byte) (command.Result, error) {
	r, err := w.propose(ctx, t, issuer, payload)
	w.Metrics.countProposal(r, err)
	if err != nil {
		return command.Result{}, err
	}
	return r, nil
}

// Admit returns nil if this node accepts commands of an account now, or else the CodeQueueFull error that Propose
// would return at once. Callers ask before they read a large request. requests and bytes are the number and the
// size of the request bodies that were already admitted but are not proposed yet. The error is a *command.Error.
func (w *Writer) Admit(account string, requests, bytes int) error {
	if err := w.Queue.Admit(account, overload.Load{Commands: requests, Bytes: bytes}); err != nil {
		return err
	}
	return nil
}

func (w *Writer) propose(ctx context.Context, t command.Type, issuer string, payload []byte) (command.Result, *command.Error) {
	if len(payload) > w.Config.MaxCommand {
		return command.Result{}, command.Errorf(command.CodeTooLarge, "the command has %d bytes, %d are allowed", len(payload), w.Config.MaxCommand)
	}
	if err := w.watch.Unable(); err != nil {
		return command.Result{}, err
	}
	if s := w.sequence.Load(); s != nil && s.isFull() {
		return command.Result{}, command.Errorf(command.CodeQueueFull, "an old command is unanswered")
	}
	ctx, cancel := w.Bounded(ctx)
	defer cancel()
	p := newProposal(ctx, command.Command{Type: t, Issuer: issuer, Payload: payload})
	p.login = command.LoginFrom(ctx)
	p.startTrace(ctx, w.Config.Tracer)
	if r := w.checkEarly(p); r != nil {
		return *r, nil
	}
	if err := w.Queue.add(p); err != nil {
		return command.Result{}, err
	}
	w.awaitProposal(ctx, p)
	return p.outcome()
}

// awaitProposal returns when p has finished. It fails p if the quorum is lost, or if ctx or the node ends.
func (w *Writer) awaitProposal(ctx context.Context, p *Proposal) {
	select {
	case <-p.done:
	case <-w.watch.Enough().Done():
		p.abandon(w.watch.NoLeader())
	case <-ctx.Done():
		p.giveUp(w.whyWaiting(), ctx.Err())
	case <-w.Ctx.Done():
		why := w.Gone()
		if why == nil {
			why = command.Errorf(command.CodeNotReady, "the node is stopping")
		}
		p.giveUp(why, nil)
	}
}

// whyWaiting returns the likely reason why a proposal is still queued, as the error for a caller that stops waiting.
func (w *Writer) whyWaiting() *command.Error {
	v := w.Leadership.Get()
	switch {
	case v.Leading && !v.Ready:
		return command.Errorf(command.CodeNotReady, "the new leader has not caught up")
	case v.Leading && !v.Open:
		return command.Errorf(command.CodeNotReady, "%s", w.FormingMessage())
	case v.Leading && !w.clusterTime.IsKnown():
		return command.Errorf(command.CodeNotReady, "the leader has not compared its clock with the voters yet")
	case !v.Leading && v.LeaderAddr == "":
		return w.watch.NoLeader()
	case w.sequence.Load() == nil:
		return command.Errorf(command.CodeNotReady, "this node has not registered with the cluster yet")
	default:
		return command.Errorf(command.CodeDeadline, "the deadline passed before the command was sent")
	}
}

// sendDirect sends one internal command, which no client has requested, to the leader. It bypasses the queue of
// proposals.
func (w *Writer) sendDirect(ctx context.Context, v core.View, cmd command.Command) (command.Result, *command.Error) {
	if v.Leading {
		return w.ApplyDirect(cmd)
	}
	outcomes, _, err := w.callPropose(ctx, v, forwardedGroup{commands: []command.Command{cmd}})
	if err != nil {
		return command.Result{}, err
	}
	return outcomes[0].Result, outcomes[0].err
}

// ApplyDirect appends one command to the leader's Raft log as an entry of its own, and waits for its result. It
// stops waiting if this node loses the leadership.
func (w *Writer) ApplyDirect(cmd command.Command) (command.Result, *command.Error) {
	if r := w.checkCommand(&cmd); r != nil {
		return *r, nil
	}
	e := encodeEntries(&w.clock, []command.Command{cmd})[0]
	if e.err != nil {
		return command.Result{}, e.err
	}

	w.directCommands.Add(1)
	defer w.directCommands.Add(-1)

	c := w.Raft()
	results, _, _, failure := c.Outcome(c.ApplyEntry(e.data), 1)
	if failure != nil {
		return command.Result{}, failure
	}
	return results[0], nil
}
