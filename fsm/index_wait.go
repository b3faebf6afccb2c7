package fsm

import (
	"container/heap"
	"context"
	"sync"
)

// waiters holds the goroutines that wait for an applied index. Advancing the index wakes only those
// whose index is reached.
type waiters struct {
	mu      sync.Mutex
	heap    waitHeap
	reached uint64
	err     error // once set, every wait returns it
}

type waiter struct {
	index     uint64
	heapIndex int // position in the heap; -1 once woken
	done      chan error
}

// awaitIndex blocks until advanceTo is called with at least index, ctx ends, or the machine fails.
func (w *waiters) awaitIndex(ctx context.Context, index uint64) error {
	w.mu.Lock()
	switch {
	case w.reached >= index:
		w.mu.Unlock()
		return nil
	case w.err != nil:
		defer w.mu.Unlock()
		return w.err
	}
	self := &waiter{index: index, done: make(chan error, 1)}
	heap.Push(&w.heap, self)
	w.mu.Unlock()

	select {
	case err := <-self.done:
		return err
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if self.heapIndex < 0 {
		// The waiter was woken just as ctx ended, so return that result instead of the context's error.
		return <-self.done
	}
	heap.Remove(&w.heap, self.heapIndex)
	return ctx.Err()
}

// advanceTo wakes the goroutines that wait for index or a lower one.
func (w *waiters) advanceTo(index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reached = index
	for len(w.heap) > 0 && w.heap[0].index <= index {
		w.popWaiter().done <- nil
	}
}

// failAll wakes all waiters with err, and makes later waits fail. Only the first error is kept.
func (w *waiters) failAll(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = err
	}
	for len(w.heap) > 0 {
		w.popWaiter().done <- w.err
	}
}

func (w *waiters) popWaiter() *waiter { return heap.Pop(&w.heap).(*waiter) }

type waitHeap []*waiter

func (h waitHeap) Len() int           { return len(h) }
func (h waitHeap) Less(i, j int) bool { return h[i].index < h[j].index }
func (h waitHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *waitHeap) Push(x any) {
	w := x.(*waiter)
	w.heapIndex = len(*h)
	*h = append(*h, w)
}

func (h *waitHeap) Pop() any {
	last := len(*h) - 1
	w := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	w.heapIndex = -1
	return w
}
