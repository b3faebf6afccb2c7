package mover

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// sleep waits for a time, and returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool { return timing.Sleep(ctx, d) == nil }

// repeatWork does work at intervals until the context ends or the catalogue responds with a 4xx status. It logs any
// other error, with the parameter failure as the message. With Config.Once, it does the work once.
func (w *worker) repeatWork(ctx context.Context, interval func() time.Duration, failure string, work func(context.Context) error) error {
	for {
		switch err := work(ctx); {
		case ctx.Err() != nil:
			return nil
		case w.cfg.Once || isFinalRefusal(err):
			return err
		case err != nil:
			w.cfg.Logger.Warn(failure+"; the mover tries again later", "error", err)
		}
		if !sleep(ctx, interval()) {
			return nil
		}
	}
}
