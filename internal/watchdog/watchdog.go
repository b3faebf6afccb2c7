// Package watchdog ends work on storage that hangs.
//
// A request to a server ends with its context, so a Watchdog cancels the context of work that makes no
// progress. A system call on a disk that hangs, such as one of a file server that is gone, ignores the
// context. Await and Guard abandon such work, so that their caller can continue.
package watchdog

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// LeastProgress is the number of bytes that must be read through Watchdog.Reader to restart the timeout. If every
// byte restarted it, a storage that sends a byte now and then would never time out.
const LeastProgress = 64 << 10

// Watchdog cancels a context if the work makes no progress. It is safe for concurrent use.
type Watchdog struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	timer   *time.Timer
	limit   time.Duration
	pending atomic.Int64 // bytes read since the timeout was last restarted
	paused  sync.Mutex
}

// Start returns a context that is cancelled with cause if Step is not called for the duration limit. The
// caller must call Stop.
func Start(ctx context.Context, limit time.Duration, cause error) (context.Context, *Watchdog) {
	ctx, cancel := context.WithCancelCause(ctx)
	return ctx, &Watchdog{ctx: ctx, cancel: cancel, limit: limit, timer: time.AfterFunc(limit, func() { cancel(cause) })}
}

// Stop ends the context. It waits for a running call of Pause.
func (w *Watchdog) Stop() {
	w.cancel(nil)
	w.paused.Lock()
	defer w.paused.Unlock()
	w.timer.Stop()
}

// Err returns why the context has ended, or nil.
func (w *Watchdog) Err() error { return context.Cause(w.ctx) }

// Step records progress, which restarts the timeout.
func (w *Watchdog) Step() {
	w.pending.Store(0)
	w.timer.Reset(w.limit)
}

// Pause calls run and suspends the timeout meanwhile, so run must not wait for the storage. An error from run
// cancels the context. If the context is already done, Pause returns Err without calling run, so that abandoned
// work cannot call back into the caller.
func (w *Watchdog) Pause(run func() error) error {
	w.paused.Lock()
	defer w.paused.Unlock()
	if w.Err() == nil {
		w.timer.Stop()
		defer w.Step()
		if err := run(); err != nil {
			w.cancel(err)
		}
	}
	return w.Err()
}

// Reader returns a reader whose bytes count as progress, and that fails once the context has ended.
func (w *Watchdog) Reader(r io.Reader) io.Reader {
	return Observe(r, func(n int) error {
		if w.pending.Add(int64(n)) >= LeastProgress {
			w.Step()
		}
		return w.Err()
	})
}

// Observe returns a reader that passes the size of each read to progress. If progress returns an error,
// the read fails with that error. Reads of a file would not notice the end of a context otherwise.
func Observe(r io.Reader, progress func(n int) error) io.Reader { return observed{r, progress} }

type observed struct {
	from     io.Reader
	progress func(n int) error
}

func (o observed) Read(b []byte) (int, error) {
	n, err := o.from.Read(b)
	if stopped := o.progress(n); stopped != nil {
		return 0, stopped
	}
	return n, err
}
