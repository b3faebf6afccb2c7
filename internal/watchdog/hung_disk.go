package watchdog

import (
	"context"
	"sync"
	"time"
)

// EndingTime is the time for which a disk operation may still run after its context is cancelled, before it counts
// as hung.
const EndingTime = 2 * time.Second

// Await runs work and returns its error. Once ctx is done, Await calls the function hangs after each interval,
// and passes the time since ctx was done. If hangs returns an error, Await returns that error, and leaves work
// running.
func Await(ctx context.Context, work func() error, interval time.Duration, hangs func(waited time.Duration) error) error {
	done := make(chan error, 1)
	go func() { done <- work() }() // this goroutine outlives Await while the disk hangs
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	for ended := time.Now(); ; {
		select {
		case err := <-done:
			return err
		case <-time.After(interval):
		}
		if err := hangs(time.Since(ended)); err != nil {
			return err
		}
	}
}

// Await runs work and returns its error. Once the watchdog's context has ended, Await waits at most grace longer.
// It then returns the reason why the context ended, and leaves the work running.
func (w *Watchdog) Await(grace time.Duration, work func() error) error {
	return Await(w.ctx, work, grace, func(time.Duration) error { return w.Err() })
}

type guardKey struct{}

// guard tracks the disk operations in flight, which callers mark with Busy, so that Guard can detect one that
// hangs.
type guard struct {
	mu    sync.Mutex
	calls map[*call]bool
}

type call struct {
	path  string
	began time.Time
}

// Guard runs work, which may use several disks at once, and returns its error. If a call that the work has marked
// with Busy takes longer than limit, Guard cancels the work's context and returns the error from the function
// hung. The work may then still be running. Once ctx has ended, the limit is at most EndingTime.
func Guard(ctx context.Context, limit time.Duration, work func(context.Context) error, hung func(path string, limit time.Duration) error) error {
	g := &guard{calls: map[*call]bool{}}
	working, cancel := context.WithCancel(context.WithValue(ctx, guardKey{}, g))
	defer cancel()
	atOnce, begin := context.WithCancel(ctx)
	// Await, called below, starts its periodic checks for hung disk calls only once its context is done. Cancel that
	// context now, so that the checks run from the start.
	begin()
	var suspect *call
	return Await(atOnce, func() error { return work(working) }, min(limit/4+1, EndingTime/4), func(time.Duration) error {
		if ctx.Err() != nil {
			limit = min(limit, EndingTime)
		}
		// Report a disk call as hung only if two consecutive checks find it overdue. After the process was suspended,
		// every call looks overdue at the first check.
		late := g.longerThan(limit)
		if late != nil && late == suspect {
			return hung(late.path, limit)
		}
		suspect = late
		return nil
	})
}

// longerThan returns the oldest disk call in flight if it has run for longer than limit, and otherwise nil.
func (g *guard) longerThan(limit time.Duration) (oldest *call) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.calls {
		if time.Since(c.began) > limit && (oldest == nil || c.began.Before(oldest.began)) {
			oldest = c
		}
	}
	return oldest
}

// Busy marks the start of a call on the disk of path, so that the Guard of ctx, if there is one,
// notices if it hangs. Call done when the call returns.
func Busy(ctx context.Context, path string) (done func()) {
	g, guarded := ctx.Value(guardKey{}).(*guard)
	if !guarded {
		return func() {}
	}
	c := &call{path, time.Now()}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.calls[c] = true
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.calls, c)
	}
}
