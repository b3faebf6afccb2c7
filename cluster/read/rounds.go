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
	mu   sync.Mutex
	next *round        // gathers callers until it begins; nil for none
	wake chan struct{} // holds a token while there is a next round
}

// round is one request for a read index, which several callers share. Its index and err are set before done is closed.
type round struct {
	callers int
	done    chan struct{}
	index   uint64
	err     *command.Error
}

// newRounds returns rounds that begin once run is called.
func newRounds() *rounds { return &rounds{wake: make(chan struct{}, 1)} }

// addCaller adds a caller to the next round, which it creates if necessary, and returns that round.
func (r *rounds) addCaller() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
		r.wake <- struct{}{} // never blocks: run took the previous round's token
	}
	r.next.callers++
	return r.next
}

// beginNext closes the next round to callers and returns it.
func (r *rounds) beginNext() *round {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := r.next
	r.next = nil
	return b
}

// run executes one round after another until ctx ends. It calls ask for each round's result, and then passes the
// round to seen.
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
	}
}

// awaitNext waits for the outcome of the next round, until either context ends.
func (r *rounds) awaitNext(ctx, node context.Context) (uint64, *command.Error) {
	b := r.addCaller()
	select {
	case <-b.done:
		return b.index, b.err
	case <-ctx.Done():
		return 0, command.Errorf(command.CodeDeadline, "the deadline passed before a leader was confirmed")
	case <-node.Done():
		return 0, command.Errorf(command.CodeNotReady, "the node is stopping")
	}
}
