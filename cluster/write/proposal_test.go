package write

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestProposalOutcomes(t *testing.T) {
	notLeader, full := command.Errorf(command.CodeNotLeader, "no"), command.Errorf(command.CodeQueueFull, "full")
	deadline := command.Errorf(command.CodeDeadline, "late")
	send := func(p *Proposal, s *Sequence) { p.nextCopy(s) }
	cases := map[string]struct {
		do   func(p *Proposal, s *Sequence) bool // what the last step returns
		want command.Code                        // of the error, CodeOK for a result; ignored if the proposal continues
		on   bool                                // it is to be sent again
	}{
		"answered":        {func(p *Proposal, s *Sequence) bool { send(p, s); a, _ := p.handleResult(command.Result{}); return a }, command.CodeOK, false},
		"never sent":      {func(p *Proposal, s *Sequence) bool { p.giveUp(deadline, nil); return false }, command.CodeDeadline, false},
		"sent, no answer": {func(p *Proposal, s *Sequence) bool { send(p, s); p.giveUp(deadline, nil); return false }, command.CodeUnknownOutcome, false},
		"surely not done, then late": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			p.handleFailure(true, notLeader)
			p.giveUp(deadline, nil)
			return false
		}, command.CodeDeadline, false},
		"unknown once, sure once": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			p.handleFailure(false, notLeader)
			send(p, s)
			p.handleFailure(true, notLeader)
			p.giveUp(deadline, nil)
			return false
		}, command.CodeUnknownOutcome, false},
		"leader's queue is full": {func(p *Proposal, s *Sequence) bool { send(p, s); return p.handleFailure(true, full) }, command.CodeQueueFull, false},
		"full, but sent before": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			p.handleFailure(false, notLeader)
			send(p, s)
			return p.handleFailure(true, full)
		}, 0, true},
		"not leader": {func(p *Proposal, s *Sequence) bool { send(p, s); return p.handleFailure(true, notLeader) }, 0, true},
		"sequence unknown, first copy": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			a, _ := p.handleResult(command.Result{Code: command.CodeSequenceUnknown})
			return a
		}, 0, true},
		"sequence unknown, sent twice": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			p.handleFailure(false, notLeader)
			send(p, s)
			a, _ := p.handleResult(command.Result{Code: command.CodeSequenceUnknown})
			return a
		}, command.CodeUnknownOutcome, false},
		"too large": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			return p.handleFailure(true, command.Errorf(command.CodeTooLarge, "big"))
		}, command.CodeTooLarge, false},
		"forwarded, leadership lost": {func(p *Proposal, s *Sequence) bool { send(p, s); return p.handleFailure(false, notLeader) }, command.CodeUnknownOutcome, false},
		"forwarded, not leader":      {func(p *Proposal, s *Sequence) bool { send(p, s); return p.handleFailure(true, notLeader) }, command.CodeNotLeader, false},
		"forwarded, sequence unknown": {func(p *Proposal, s *Sequence) bool {
			send(p, s)
			a, _ := p.handleResult(command.Result{Code: command.CodeSequenceUnknown})
			return a
		}, command.CodeOK, false},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			q := newQueue(10, 1<<20)
			s, err := newSequence()
			require.NoError(t, err)
			propose := ownProposal
			if strings.HasPrefix(name, "forwarded") {
				propose = func(t *testing.T, q *Queue, _ int) *Proposal { return forwardedProposal(t, q, 1) }
			}
			p := propose(t, q, 10)
			require.Equal(t, c.on, c.do(p, s))
			require.Equal(t, c.on, !p.isFinished())
			if c.on {
				return
			}
			_, failure := p.outcome()
			if failure == nil {
				failure = &command.Error{}
			}
			require.Equal(t, c.want, failure.Code, failure.Message)
			require.Equal(t, s.next, s.lowestOpen(), "its number is still open")
			require.Zero(t, q.Admission.Pending(), "it still counts")
			require.Zero(t, q.Admission.PendingOwn(), "it still counts")
		})
	}
}

// If its sequence was lost, a command that certainly had no effect gets a new number. A command that
// may have taken effect does not.
func TestProposalChangesSequence(t *testing.T) {
	q := newQueue(10, 1<<20)
	first, err := newSequence()
	require.NoError(t, err)
	second, err := newSequence()
	require.NoError(t, err)
	p := ownProposal(t, q, 1)
	c, ok := p.nextCopy(first)
	require.True(t, ok)
	require.Equal(t, first.id, c.Sequence)
	again, lost := p.handleResult(command.Result{Code: command.CodeSequenceUnknown})
	require.True(t, again)
	require.Same(t, first, lost)
	c, ok = p.nextCopy(second)
	require.True(t, ok)
	require.Equal(t, second.id, c.Sequence)
	p.handleFailure(false, command.Errorf(command.CodeNotLeader, "lost"))
	c, ok = p.nextCopy(first)
	require.True(t, ok)
	require.Equal(t, second.id, c.Sequence, "a copy under the second sequence may have been done")
}
