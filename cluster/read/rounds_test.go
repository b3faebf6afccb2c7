package read

import (
	"context"
	"sync"
	"testing"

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
	first := join(r.addCaller())
	<-began
	second, third := join(r.addCaller()), join(r.addCaller()) // the running round is not for them
	finish <- 1
	require.EqualValues(t, 1, first())
	<-began
	late := join(r.addCaller())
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
