package core

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// Life tracks the lifetime of a node and the reason why it stops.
type Life struct {
	Log      *slog.Logger
	Ctx      context.Context // canceled when the node stops or fails
	Tasks    sync.WaitGroup  // the node's background goroutines
	Stopping atomic.Bool     // set once the node has begun to shut down
	cancel   context.CancelFunc

	once    sync.Once // ensures that only the first fatal error is sent on the channel failed
	failed  chan error
	mu      sync.Mutex
	failure error
	stopped bool
}

func (l *Life) startLife(log *slog.Logger) {
	l.Log, l.failed = log, make(chan error, 1)
	l.Ctx, l.cancel = context.WithCancel(context.Background())
}

// Fail stops the node's background work because of a fatal error, and delivers the first such error to
// Failed. The caller of Start must still call Shutdown.
func (l *Life) Fail(err error) {
	l.once.Do(func() {
		l.mu.Lock()
		l.failure = err
		l.mu.Unlock()
		l.Log.Error("the node cannot go on", "error", err)
		l.failed <- err
		l.End()
	})
}

// End cancels Ctx, which stops all background work.
func (l *Life) End() { l.cancel() }

// Failed returns a channel that delivers the node's fatal error, once. The process should then exit.
func (l *Life) Failed() <-chan error { return l.failed }

// WhyFailed returns the node's fatal error, or nil if it has none.
func (l *Life) WhyFailed() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failure
}

// Stop makes the node refuse new requests. It returns false if it has been called before.
func (l *Life) Stop() (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, l.stopped = !l.stopped, true
	l.Stopping.Store(true)
	return first
}

// Gone returns an error if the node has stopped or failed.
func (l *Life) Gone() *command.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.failure != nil:
		return &command.Error{Code: command.CodeFailed, Message: "the node has failed", Err: l.failure}
	case l.stopped || l.Ctx.Err() != nil:
		return command.Errorf(command.CodeNotReady, "the node is stopping")
	}
	return nil
}

// Sleep waits for d, or until early closes. It returns false if the node ends.
func (l *Life) Sleep(d time.Duration, early <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-early:
	case <-l.Ctx.Done():
		return false
	}
	return l.Ctx.Err() == nil
}

// Jitter returns a random duration between d and 2*d, so that nodes do not retry at the same moment.
func Jitter(d time.Duration) time.Duration { return d + rand.N(d) }

// AwaitView waits for the duration d, or until v, this node's knowledge of the leader and its term, becomes
// outdated. It returns false if ctx has ended or the node has stopped.
func (l *Life) AwaitView(ctx context.Context, v View, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-v.Changed:
	case <-ctx.Done():
	case <-l.Ctx.Done():
	}
	return ctx.Err() == nil && l.Ctx.Err() == nil
}
