package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// awaitWithin runs work, which accesses files, and cancels its context after limit. The error then wraps
// errStalled. If the disk of a file hangs, it returns without waiting for work.
func (w *worker) awaitWithin(ctx context.Context, limit time.Duration, work func(context.Context) error, files ...storage.Replica) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w for %s", errStalled, limit))
	defer cancel()
	err := w.awaitWork(ctx, func() error { return work(ctx) }, files...)
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) && !errors.Is(err, errHanging) {
		return fmt.Errorf("%w: %w", cause, err)
	}
	return err
}

// errStalled is the error for work on a file that makes no progress.
var errStalled = errors.New("no progress")

// cancelWhenStalled returns a context that is canceled if the work makes no progress for the duration Config.Stall.
// The work reports progress by calling moved. Once the context has ended, moved returns the cause, so that the work
// can stop: reads of local files ignore contexts.
func (w *worker) cancelWhenStalled(ctx context.Context) (_ context.Context, moved func() error, stop func()) {
	ctx, dog := watchdog.Start(ctx, w.cfg.Stall, fmt.Errorf("%w for %s", errStalled, w.cfg.Stall))
	return ctx, func() error {
		dog.Step()
		noteProgress(ctx)
		return dog.Err()
	}, dog.Stop
}
