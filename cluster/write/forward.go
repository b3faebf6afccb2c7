package write

import (
	"context"
	"errors"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// forwardedGroup is a group of commands on its way to the leader. Each of its other lists is nil, or has an item for
// each command.
type forwardedGroup struct {
	commands []command.Command
	logins   []string // the claims of the commands' tokens
	parents  []string // their W3C trace contexts
}

// callPropose forwards commands to the leader. After a failure, sure is true if the leader has certainly not accepted
// any of them.
func (w *Writer) callPropose(ctx context.Context, v core.View, group forwardedGroup) (outcomes []Outcome, sure bool, failure *command.Error) {
	code, body, err := w.sendCommands(ctx, v, group)
	if err != nil {
		var lost *transport.CallError
		sure = errors.As(err, &lost) && !lost.Sent
		w.watch.Suspect(v)
		return nil, sure, &command.Error{Code: command.CodeNotLeader, Message: "the leader cannot be reached", Err: err}
	}
	if code != command.CodeOK {
		return nil, code != command.CodeInternal, command.Errorf(code, "the leader refused: %s", body)
	}
	outcomes, err = decodeOutcomes(body)
	if err == nil && len(outcomes) != len(group.commands) {
		err = core.ErrWire
	}
	if err != nil {
		return nil, false, &command.Error{Code: command.CodeInternal, Message: "the leader's answer cannot be read", Err: err}
	}
	return outcomes, false, nil
}

// sendCommands calls the leader with a group of commands, by the simplest method that carries all that they have.
func (w *Writer) sendCommands(ctx context.Context, v core.View, group forwardedGroup) (command.Code, []byte, error) {
	if group.logins != nil {
		return w.callLeader(ctx, v, core.MethodWithLogins, encodeWithLogins(group))
	}

	commands := EncodeCommands(group.commands)
	if group.parents != nil {
		return w.callLeader(ctx, v, core.MethodTraced, encodeTraced(group.parents, commands))
	}

	return w.callLeader(ctx, v, core.MethodPropose, commands)
}

// callLeader calls the node that v, this node's view of the cluster, names as the leader. It addresses the leader
// by its server id or, if that is unknown, by its network address alone.
func (w *Writer) callLeader(ctx context.Context, v core.View, method byte, body []byte) (command.Code, []byte, error) {
	if v.LeaderID == "" {
		return w.Transport.Call(ctx, v.LeaderAddr, method, body)
	}
	return w.CallMember(ctx, v.LeaderID, method, body)
}

// HandlePropose queues the commands of another node, and responds when all have an outcome. A node that is
// not the leader refuses them, because commands are forwarded only once.
func (w *Writer) HandlePropose(ctx context.Context, body []byte) (command.Code, []byte) {
	commands, err := DecodeCommands(body)
	if err != nil {
		return command.CodeInvalidValue, []byte(err.Error())
	}
	return w.serveForwarded(ctx, forwardedGroup{commands: commands})
}

// HandleTraced queues the commands that another node has forwarded to this leader, and responds when all have an
// outcome. The request also carries the commands' trace contexts.
func (w *Writer) HandleTraced(ctx context.Context, body []byte) (command.Code, []byte) {
	commands, parents, err := decodeTraced(body)
	if err != nil {
		return command.CodeInvalidValue, []byte(err.Error())
	}
	return w.serveForwarded(ctx, forwardedGroup{commands: commands, parents: parents})
}

func (w *Writer) serveForwarded(ctx context.Context, group forwardedGroup) (command.Code, []byte) {
	v, commands := w.Leadership.Get(), group.commands
	if !v.Leading || w.Gone() != nil {
		return command.CodeNotLeader, []byte("this node does not lead")
	}
	if len(commands) == 1 && commands[0].Type == command.TypeRegisterSession {
		if !v.Ready {
			return command.CodeNotReady, []byte("the new leader has not caught up")
		}
		r, failure := w.ApplyDirect(commands[0])
		return command.CodeOK, EncodeOutcomes([]Outcome{{Result: r, err: failure}})
	}
	w.Metrics.forwardedIn.Add(float64(len(commands)))
	return command.CodeOK, EncodeOutcomes(w.proposeForwarded(ctx, group))
}

func (w *Writer) proposeForwarded(ctx context.Context, group forwardedGroup) []Outcome {
	all := make([]*Proposal, len(group.commands))
	out := make([]Outcome, len(group.commands))
	for i, c := range group.commands {
		p := newForwarded(ctx, c)
		if group.logins != nil {
			p.login = group.logins[i]
		}
		if group.parents != nil {
			p.startTrace(withTraceparent(ctx, group.parents[i]), w.Config.Tracer)
		}
		r := refuseForwarded(&c)
		if r == nil {
			r = w.checkEarly(p)
		}
		if r != nil {
			out[i].Result = *r
			continue
		}
		if out[i].err = w.Queue.add(p); out[i].err == nil {
			all[i] = p
		}
	}
	for i, p := range all {
		if p != nil {
			w.awaitProposal(ctx, p)
			out[i].Result, out[i].err = p.outcome()
		}
	}
	return out
}
