package read

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// A caller that comes while a round runs gets the outcome of the next one, which all such callers
// share.
func TestWaitingCallersShareTheNextRound(t *testing.T) {
	r := newRounds()
	began, finish := make(chan struct{}), make(chan uint64)
	var callers []int
	var runner sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	runner.Go(func() {
		r.run(ctx, func() (uint64, *command.Error) {
			began <- struct{}{}
			return <-finish, nil
		}, func(b *round) { callers = append(callers, b.callers) })
	})
	defer runner.Wait()
	defer cancel()
	join := func(b *round) func() uint64 { return func() uint64 { <-b.done; return b.index } }
	first := join(r.addCaller(false))
	<-began
	second, third := join(r.addCaller(false)), join(r.addCaller(false)) // the running round is not for them
	finish <- 1
	require.EqualValues(t, 1, first())
	<-began
	late := join(r.addCaller(false))
	finish <- 2
	require.EqualValues(t, 2, second())
	require.EqualValues(t, 2, third())
	<-began
	finish <- 3
	require.EqualValues(t, 3, late())
	cancel()
	runner.Wait()
	require.Equal(t, []int{1, 2, 1}, callers)
}

// A caller that has given up, or that never waits, must not hold up the next round.
func TestNextRoundBeginsWhenTheCallersHaveResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRounds()
		over, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := r.awaitNext(over, t.Context(), nil)
		require.Equal(t, command.CodeDeadline, err.Code)
		r.addCaller(false)
		first := r.addCaller(true)
		var index uint64
		go r.run(t.Context(), func() (uint64, *command.Error) { index++; return index, nil }, func(*round) {})
		<-first.done
		second := r.addCaller(false)
		synctest.Wait()
		require.Same(t, second, r.addCaller(false), "the second round has not begun")
		first.waiting.Done()
		<-second.done
		require.Equal(t, []uint64{1, 2}, []uint64{first.index, second.index})
	})
}

func TestJoiningEndsWithEitherContext(t *testing.T) {
	r := newRounds() // without its goroutine
	over, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := r.awaitNext(over, t.Context(), nil)
	require.Equal(t, command.CodeDeadline, err.Code)
	_, err = r.awaitNext(t.Context(), t.Context(), over.Done())
	require.Equal(t, command.CodeNoLeader, err.Code)
	_, err = r.awaitNext(t.Context(), over, nil)
	require.Equal(t, command.CodeNotReady, err.Code)
}
