package filetree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// A system call on a disk that hangs, such as one of a file server that is gone, ends neither by itself nor with a
// context. A command can only leave it behind, and say which disk it was.

// ErrNoAnswer is a disk that hangs.
var ErrNoAnswer = errors.New("does not answer")

const (
	// answerTime is the maximum time that Ask waits. A disk that has spun down needs some seconds.
	answerTime = 15 * time.Second
	// endingTime is the maximum time that a call may continue after the context of Guard has ended.
	endingTime = 2 * time.Second
)

func noAnswer(path string, limit time.Duration) error {
	return fmt.Errorf("the disk of %s %w within %s: check its mount", Printable(path), ErrNoAnswer, limit)
}

// Ask returns the result of a short question about a path, or ErrNoAnswer.
func Ask[T any](path string, question func() (T, error)) (T, error) {
	var answer T
	err := Guard(context.Background(), answerTime, func(ctx context.Context) (err error) {
		defer Busy(ctx, path)()
		answer, err = question()
		return err
	})
	if err != nil { // the question may still write its answer
		return *new(T), err
	}
	return answer, nil
}

type guardKey struct{}

// guard has the calls that are under way.
type guard struct {
	mu    sync.Mutex
	calls map[*call]bool
}

type call struct {
	path  string
	began time.Time
}

// Guard returns the error of work. If a call that the work has marked with Busy takes longer than a limit, Guard
// returns ErrNoAnswer. The work may then still be running, and its context has ended.
func Guard(ctx context.Context, limit time.Duration, work func(context.Context) error) error {
	g := &guard{calls: map[*call]bool{}}
	working, cancel := context.WithCancel(context.WithValue(ctx, guardKey{}, g))
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- work(working) }() // ends when the disk answers
	var suspect *call
	for ticks := time.Tick(min(limit/4+1, endingTime/4)); ; {
		select {
		case err := <-done:
			return err
		case <-ticks:
		}
		if ctx.Err() != nil {
			limit = min(limit, endingTime)
		}
		// Two looks, because all calls seem long after the process was suspended.
		late := g.longerThan(limit)
		if late != nil && late == suspect {
			return noAnswer(late.path, limit)
		}
		suspect = late
	}
}

// longerThan returns the oldest call if it has taken more than a time.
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

// Busy tells the Guard of a context, if it has one, that the caller waits for the disk of a path until it calls done.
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

// Await marks one call as Busy.
func Await[T any](ctx context.Context, path string, call func() (T, error)) (T, error) {
	defer Busy(ctx, path)()
	return call()
}

// Guarded returns a file whose calls are marked as Busy.
func Guarded(ctx context.Context, path string, file io.ReadCloser) io.ReadCloser {
	return guardedFile{file, func() func() { return Busy(ctx, path) }}
}

type guardedFile struct {
	file io.ReadCloser
	busy func() (done func())
}

func (f guardedFile) Read(b []byte) (int, error) {
	defer f.busy()()
	return f.file.Read(b)
}

func (f guardedFile) Close() error {
	defer f.busy()()
	return f.file.Close()
}
