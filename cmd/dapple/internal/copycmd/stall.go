package copycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// leastProgress is the minimum number of bytes that a transfer must move within --stall. A storage that
	// sends a byte now and then would otherwise never fail.
	leastProgress = 64 << 10
	// maxSilences is the number of consecutive unanswered transfers after which an RSE is given up.
	maxSilences = 3
	// endingTime is the maximum time that work in a folder may continue after its context has ended. A system
	// call on a disk that hangs never ends.
	endingTime = 2 * time.Second
)

var errStalled = errors.New("the storage is silent or too slow")

// watch ends a transfer that makes too little progress.
type watch struct {
	ended   func() error
	timer   *time.Timer
	limit   time.Duration
	pending atomic.Int64
}

// step notes progress that is not measured in bytes.
func (w *watch) step() {
	w.pending.Store(0)
	w.timer.Reset(w.limit)
}

// reader returns a reader whose bytes count as progress, and that fails when the transfer has ended.
func (w *watch) reader(r io.Reader) io.Reader {
	return readFunc(func(b []byte) (int, error) {
		n, err := r.Read(b)
		if w.pending.Add(int64(n)) >= leastProgress {
			w.step()
		}
		if ended := w.ended(); ended != nil {
			return 0, ended
		}
		return n, err
	})
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(b []byte) (int, error) { return f(b) }

// storages limits the wait for each transfer, and remembers which RSEs do not answer. Otherwise each of
// many files would wait for a silent one. It is safe for concurrent use.
type storages struct {
	stall time.Duration

	mu   sync.Mutex
	rses map[string]health
}

type health struct {
	answers, silences int
	cause             error // of the last silence
}

func newStorages(stall time.Duration) *storages {
	return &storages{stall: stall, rses: map[string]health{}}
}

func (s *storages) health(rse string) health {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rses[rse]
}

// givenUp returns an error if an RSE is no longer asked.
func (s *storages) givenUp(rse string) error {
	if h := s.health(rse); h.silences >= maxSilences {
		return fmt.Errorf("given up, because %d transfers in a row got no answer: %w", maxSilences, h.cause)
	}
	return nil
}

// note records the result of a transfer. A silence does not count if another transfer had an answer meanwhile.
func (s *storages) note(rse string, before health, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.rses[rse]
	var network *net.OpError
	switch {
	case !errors.Is(err, errStalled) && (!errors.As(err, &network) || network.Op != "dial"):
		h = health{answers: h.answers + 1}
	case h.answers == before.answers:
		h.silences, h.cause = h.silences+1, err
	}
	s.rses[rse] = h
}

// use does work on a file of an RSE. In a folder, work may still be running after an error.
func (s *storages) use(ctx context.Context, rse string, file storage.Replica, work func(context.Context, *watch) error) error {
	if err := s.givenUp(rse); err != nil {
		return err
	}
	before := s.health(rse)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &watch{limit: s.stall, ended: func() error { return context.Cause(ctx) }}
	w.timer = time.AfterFunc(s.stall, func() {
		cancel(fmt.Errorf("%w: it has moved less than 64 KiB in %s (--stall)", errStalled, s.stall))
	})
	defer w.timer.Stop()
	var err error
	if storage.InFolder(file) {
		err = unlessHanging(ctx, func() error { return work(ctx, w) })
	} else {
		err = work(ctx, w)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	s.note(rse, before, err)
	return err
}

// unlessHanging returns the error of work, or leaves the work alone if it does not end with its context.
func unlessHanging(ctx context.Context, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }() // ends when the disk answers
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(endingTime):
		return context.Cause(ctx)
	}
}
