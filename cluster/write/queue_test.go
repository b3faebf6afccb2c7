package write

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/overload"
	"github.com/dapple-catalogue/dapple/command"
)

func ownProposal(t *testing.T, q *Queue, size int) *Proposal {
	t.Helper()
	p := newProposal(t.Context(), command.Command{Type: command.TypeAddScope, Payload: make([]byte, size)})
	require.Nil(t, q.add(p))
	return p
}

func forwardedProposal(t *testing.T, q *Queue, from byte) *Proposal {
	t.Helper()
	p := newForwarded(t.Context(), command.Command{Sequence: command.SequenceID{from}, Payload: make([]byte, 10)})
	require.Nil(t, q.add(p))
	return p
}

// Each node gets the same share of the log, however many commands it has waiting and wherever a
// group ends.
func TestNodesTakeTurns(t *testing.T) {
	q := newQueue(1000, 1<<20)
	from := map[*Proposal]string{}
	for range 30 {
		from[ownProposal(t, q, 10)] = "own"
	}
	for range 6 {
		from[forwardedProposal(t, q, 1)] = "one"
		from[forwardedProposal(t, q, 2)] = "two"
	}
	got := map[string]int{}
	for range 9 {
		for _, p := range q.takeGroup(2, 1<<20, true, true) {
			got[from[p]]++
		}
	}
	require.Equal(t, map[string]int{"own": 6, "one": 6, "two": 6}, got)
	require.Len(t, q.small.all, 1, "lanes of nodes that have nothing waiting")
	require.Len(t, q.takeGroup(100, 1<<20, true, true), 24)
	require.Zero(t, q.count+q.bytes)
}

// The few commands of one account do not wait for the many of another that came before.
func TestAccountsTakeTurns(t *testing.T) {
	q := newQueue(1000, 1<<20)
	add := func(issuer string) *Proposal {
		p := newProposal(t.Context(), command.Command{Issuer: issuer, Payload: make([]byte, 10)})
		require.Nil(t, q.add(p))
		return p
	}
	for range 500 {
		add("flood")
	}
	first, second := add("other"), add("other")
	require.Subset(t, q.takeGroup(4, 1<<20, true, true), []*Proposal{first, second})
	q.requeue([]*Proposal{first, second})
	require.Subset(t, q.takeGroup(4, 1<<20, true, true), []*Proposal{first, second})
	require.Len(t, q.takeGroup(1000, 1<<20, true, true), 496)
	require.Empty(t, q.small.ownLane().accounts)
}

// Small proposals do not wait behind the large ones that came before, and do not keep those waiting.
func TestSmallAndLargeTakeTurns(t *testing.T) {
	q := newQueue(1000, 1<<30)
	large := []*Proposal{ownProposal(t, q, largeBytes), ownProposal(t, q, largeBytes), ownProposal(t, q, largeBytes)}
	require.Equal(t, large[:1], q.takeGroup(1, 1<<20, true, true))
	small := []*Proposal{ownProposal(t, q, 10), ownProposal(t, q, 10), ownProposal(t, q, 10)}
	require.Equal(t, small[:2], q.takeGroup(2, 1<<20, true, true))
	require.Equal(t, large[1:2], q.takeGroup(1, 1<<20, true, true))
	require.Equal(t, small[2:], q.takeGroup(10, 1<<20, true, true))
	require.Empty(t, q.takeGroup(10, 1<<20, true, false))
	require.Equal(t, large[2:], q.takeGroup(10, 1<<20, true, true))
	require.Empty(t, q.takeGroup(10, 1<<20, true, true))
	require.Zero(t, q.count+q.bytes)
}

// Large proposals fill a group, but only a small one after small proposals: the next of those wait for it.
func TestLargeGroupsShrinkBesideSmallProposals(t *testing.T) {
	q := newQueue(1000, 1<<30)
	for range 10 {
		ownProposal(t, q, worthBytes/2+1)
	}
	require.Len(t, q.takeGroup(10, 4*worthBytes, true, true), 7)
	ownProposal(t, q, 10)
	require.Len(t, q.takeGroup(10, 4*worthBytes, true, true), 1)
	require.Len(t, q.takeGroup(10, 4*worthBytes, true, true), 1)
	require.Len(t, q.takeGroup(10, 4*worthBytes, true, true), 2)
}

// A finished proposal is no longer pending.
func TestFinishedProposalsAreNotPending(t *testing.T) {
	q := newQueue(10, 1<<20)
	own, other := ownProposal(t, q, 10), forwardedProposal(t, q, 1)
	require.Equal(t, overload.Load{Commands: 2, Bytes: own.size + other.size}, q.Admission.Pending())
	require.Equal(t, overload.Load{Commands: 1, Bytes: own.size}, q.Admission.PendingOwn())
	for _, p := range []*Proposal{other, own} {
		require.Equal(t, overload.Load{Commands: 1, Bytes: own.size}, q.Admission.PendingOwn())
		p.mu.Lock()
		p.finish(command.Result{}, nil)
		p.mu.Unlock()
	}
	require.Zero(t, q.Admission.PendingOwn())
	require.Zero(t, q.Admission.Pending())
}

// Commands that the leader refuses at once are not used to measure response times.
func TestRefusalsAreNoAnswers(t *testing.T) {
	q := newQueue(10000, 1<<30)
	soon := &Proposal{added: time.Now().Add(-time.Millisecond)}
	q.recordResponseTime(withResult([]*Proposal{soon}, []Outcome{{err: command.Errorf(command.CodeQueueFull, "full")}}))
	require.Zero(t, q.Admission.Measured().Fastest)
	q.recordResponseTime(withResult([]*Proposal{soon}, []Outcome{{}}))
	require.NotZero(t, q.Admission.Measured().Fastest)
}

func TestQueueLimitsAndTurns(t *testing.T) {
	q := newQueue(3, 1000)
	big := ownProposal(t, q, 5000) // admitted because the queue is empty
	late := newProposal(t.Context(), command.Command{Payload: make([]byte, 10)})
	require.Equal(t, command.CodeQueueFull, q.add(late).Code)
	big.giveUp(command.Errorf(command.CodeDeadline, "late"), nil)
	own := []*Proposal{ownProposal(t, q, 10), ownProposal(t, q, 10)}
	forwarded := newForwarded(t.Context(), command.Command{Payload: make([]byte, 10)})
	require.Nil(t, q.add(forwarded))
	require.Equal(t, command.CodeQueueFull, q.add(late).Code)

	require.Equal(t, []*Proposal{big, forwarded, own[0], own[1]}, q.takeGroup(10, 1<<20, true, true))
	q.requeue(own)
	require.Empty(t, q.takeGroup(10, 1<<20, false, true), "own ones are not to be taken")
	require.Equal(t, own[:1], q.takeGroup(10, own[0].size+1, true, true), "the second does not fit")
	require.Equal(t, own[1:], q.takeGroup(1, 0, true, true), "one alone always fits")
}
