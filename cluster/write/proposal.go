package write

import (
	"context"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// Proposal is a pending command, from a client of this node or from another node, until it has a result or
// fails. It is safe for concurrent use once it is in a Queue.
type Proposal struct {
	issuer   string // account that issued the command; "" for the cluster's internal commands
	login    string // claims of the token with which a client sent the command; "" if there are none
	size     int
	deadline time.Time
	// checked is set once the leader has checked the command for faults that would halt the state machines that
	// apply it.
	checked   bool
	forwarded bool          // came from another node with its sequence and number; that node does any retries
	added     time.Time     // when it last entered the queue; guarded by Queue.mu
	done      chan struct{} // closed when the command has a result or has failed
	onFinish  func(*Proposal)
	stages    *stages // records the command's progress as tracing spans; nil if it is not traced

	mu  sync.Mutex
	cmd command.Command
	// sequence numbers this node's commands, so that a retried one takes effect only once. It is nil until this
	// command has its sequence number, and for a command that another node has forwarded.
	sequence *Sequence
	copies   int // number of times that the command was sent and may have taken effect
	finished bool
	result   command.Result
	err      *command.Error
	hint     *command.Error // error of the last failed attempt to send the command; reported if the caller stops waiting
}

// newProposal returns a proposal for a command of this node. Its caller waits until the deadline of ctx.
func newProposal(ctx context.Context, c command.Command) *Proposal {
	p := &Proposal{cmd: c, issuer: c.Issuer, size: command.SizeOf(&c), done: make(chan struct{})}
	p.deadline, _ = ctx.Deadline()
	return p
}

// newForwarded returns a proposal for a command that another node has forwarded. The command keeps that node's
// sequence and number, by which duplicates are detected. Only that node retries it.
func newForwarded(ctx context.Context, c command.Command) *Proposal {
	p := newProposal(ctx, c)
	p.forwarded = true
	return p
}

// isLarge reports whether the command is large enough to be queued apart from small ones.
func (p *Proposal) isLarge() bool { return p.size >= largeBytes }

// runCheck calls check with the command, and returns its refusal, or nil if there is none. It must not
// be called after the proposal was added to a Queue.
func (p *Proposal) runCheck(check func(*command.Command) *command.Result) *command.Result {
	p.checked = true
	return check(&p.cmd)
}

// nextCopy returns the command for the next attempt to send it, and counts that attempt. A command of this node
// gets a number from the sequence s if it has none yet, so that retries take effect only once. nextCopy
// returns false if the proposal is finished.
func (p *Proposal) nextCopy(s *Sequence) (command.Command, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return command.Command{}, false
	}
	if !p.forwarded {
		if p.sequence == nil {
			p.sequence, p.cmd.Sequence, p.cmd.Seq = s, s.id, s.openNumber()
		}
		p.cmd.Lowest = p.sequence.lowestOpen()
	}
	p.copies++
	return p.cmd, true
}

// finish completes the proposal, unless it is complete already. The caller holds mu.
func (p *Proposal) finish(r command.Result, err *command.Error) {
	if p.finished {
		return
	}
	p.finished, p.result, p.err = true, r, err
	p.leaveStage(err)
	p.cmd.Payload = nil
	if p.sequence != nil {
		p.sequence.closeNumber(p.cmd.Seq)
	}
	p.onFinish(p)
	close(p.done)
}

// handleResult handles the state machine's result for one attempt to send the command. It returns true if the
// command must be sent again. If the state machine did not know the sequence (by which it detects retried commands),
// it returns that sequence as lost.
func (p *Proposal) handleResult(r command.Result) (again bool, lost *Sequence) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return false, nil
	}
	if p.forwarded {
		p.finish(r, nil)
		return false, nil
	}
	switch r.Code {
	case command.CodeSequenceUnknown:
		lost = p.sequence
		p.copies--
		if p.copies > 0 {
			p.finish(command.Result{}, command.Errorf(command.CodeUnknownOutcome, "the sequence of this node's commands was closed while an earlier copy of the command was on its way"))
			return false, lost
		}
		p.sequence.closeNumber(p.cmd.Seq)
		p.sequence = nil
		return true, lost
	case command.CodeStaleSequence:
		p.finish(command.Result{}, command.Errorf(command.CodeUnknownOutcome, "the command had been declared answered"))
		return false, nil
	}
	// The outcome is unknown: this leader has refused the command without appending it, but an earlier leader may
	// have appended an earlier attempt.
	if r.Index == 0 && p.copies > 1 {
		p.finish(command.Result{}, command.Errorf(command.CodeUnknownOutcome, "an earlier copy of the command is on its way, and the leader refuses it: %s", r.Message))
		return false, nil
	}
	p.finish(r, nil)
	return false, nil
}

// handleFailure handles an attempt to send the command that ended without a result. sure is set if that attempt
// certainly had no effect. It returns true if the command must be sent again.
func (p *Proposal) handleFailure(sure bool, why *command.Error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if sure {
		p.copies--
	}
	if p.finished {
		return false
	}
	p.leaveStage(why)
	final := p.forwarded || why.Code == command.CodeTooLarge
	if why.Code == command.CodeQueueFull && p.copies == 0 {
		final = true
	}
	if !final {
		p.hint = why
		return true
	}
	if p.copies > 0 {
		why = &command.Error{Code: command.CodeUnknownOutcome, Message: "the command was sent and its outcome is not known", Err: why}
	}
	p.finish(command.Result{}, why)
	return false
}

// giveUp fails the proposal because its caller has stopped waiting. The error is CodeUnknownOutcome if the command
// was sent and may have taken effect. Otherwise it is the error of the last attempt to send it, or the parameter
// why if there is no such error or it was CodeNotLeader.
func (p *Proposal) giveUp(why *command.Error, cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return
	}
	if p.hint != nil && p.hint.Code != command.CodeNotLeader {
		why = p.hint
	}
	err := &command.Error{Code: why.Code, Message: why.Message, Err: cause}
	if p.copies > 0 {
		err = &command.Error{Code: command.CodeUnknownOutcome, Message: "the command was sent and no answer came in time", Err: cause}
	}
	p.finish(command.Result{}, err)
}

// abandon fails the proposal with the error why, or with CodeUnknownOutcome if the command was already sent and may
// have taken effect.
func (p *Proposal) abandon(why *command.Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.copies > 0 {
		why = &command.Error{Code: command.CodeUnknownOutcome, Message: "the command was sent and its outcome is not known", Err: why}
	}
	p.finish(command.Result{}, why)
}

// outcome returns the result of a finished proposal, or the error that it ended with.
func (p *Proposal) outcome() (command.Result, *command.Error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.result, p.err
}

func (p *Proposal) isFinished() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.finished
}
