package read

import (
	"context"
	"sync"

	"github.com/dapple-catalogue/dapple/command"
)

// rounds lets concurrent callers share one request for a read index. Rounds run one after the other. A caller
// gets the outcome of the first round that begins after its call, because the result of a running round may
// be stale. It is safe for concurrent use.
type rounds struct {
	mu sync.Mutex
	// next is the read-index request that new callers join until it is sent, or nil if no caller waits for one.
	next *round
	// wake signals the sending goroutine (rounds.run) that a read-index request is waiting to be sent.
	wake chan struct{}
}

// round is one request for a read index, which several callers share. Its index and err are set before done is closed.
type round struct {
	callers int
	done    chan struct{}
	index   uint64
	err     *command.Error
	// waiting counts the callers that wait for done, until they run again.
	waiting sync.WaitGroup
}

// newRounds returns a batcher of read-index requests. It sends none until its method run is called.
func newRounds() *rounds { return &rounds{wake: make(chan struct{}, 1)} }

// addCaller adds a caller to the next round, a read-index request that callers share and that has not been sent
// yet. It creates that round if necessary, and returns it. A caller that sets waits must call waiting.Done on the round.
func (r *rounds) addCaller(waits bool) *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
		// Wake the goroutine in run. The send never blocks: the channel has one slot, which run emptied before it began
		// the previous round.
		r.wake <- struct{}{}
	}
	r.next.callers++
	if waits {
		r.next.waiting.Add(1)
	}
	return r.next
}

// beginNext returns the pending round, a read-index request that callers share. Later callers join a new round.
func (r *rounds) beginNext() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := r.next
	r.next = nil
	return b
}

// run executes rounds, the read-index requests that callers share, one at a time until ctx ends. For each round, it
// calls ask to get the read index, passes the finished round to seen, and then wakes the round's callers.
func (r *rounds) run(ctx context.Context, ask func() (uint64, *command.Error), seen func(*round)) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		b := r.beginNext()
		b.index, b.err = ask()
		seen(b)
		close(b.done)
		// While these callers still wait for a processor, an earlier round would only add to the work. Its callers
		// would queue behind them, so let the next round collect more callers instead.
		b.waiting.Wait()
	}
}

// awaitNext joins the next shared request for a read index, and returns its result. It gives up when ctx, the
// caller's context, or node, the context of the node's lifetime, ends, or when noQuorum is closed.
func (r *rounds) awaitNext(ctx, node context.Context, noQuorum <-chan struct{}) (uint64, *command.Error) {
	b := r.addCaller(true)
	defer b.waiting.Done()
	select {
	case <-b.done:
		return b.index, b.err
	case <-ctx.Done():
		return 0, command.Errorf(command.CodeDeadline, "the deadline passed before a leader was confirmed")
	case <-noQuorum:
		return 0, command.Errorf(command.CodeNoLeader, "no leader can be reached")
	case <-node.Done():
		return 0, command.Errorf(command.CodeNotReady, "the node is stopping")
	}
}
