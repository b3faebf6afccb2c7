package mover

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

const (
	// endingPause is the time that work may continue after its context has ended, before the mover checks
	// whether its disk hangs.
	endingPause = time.Second
	// stopTime is the maximum time that work on files may take to end after the mover was stopped. It is shorter
	// than reportTimeout, so that there is still time to report the jobs to the catalogue.
	stopTime = 12 * time.Second
	// mostHanging is the number of jobs stuck on unresponsive disks at which the mover stops starting jobs in local
	// folders. Each stuck job blocks an OS thread, and the Go runtime crashes at 10,000 threads.
	mostHanging = 1000
)

var errHanging = fmt.Errorf("%w: its disk does not answer", errStalled)

// awaitWork runs work, which accesses files, and returns its error. It abandons the work and returns errHanging if
// the context has ended and the disk of a file does not respond. It also abandons work in a local folder
// Config.Stall after the context has ended, because a folder may respond while a disk mounted below it hangs.
func (w *worker) awaitWork(ctx context.Context, work func() error, files ...storage.Replica) error {
	local := storage.InFolder(files...)
	if local && w.hanging.Load() >= mostHanging {
		return fmt.Errorf("%w, and so do those of %d other jobs: start the mover again when they answer", errHanging, mostHanging)
	}
	done := make(chan error, 1)
	watched := func() error {
		err := work()
		done <- err
		return err
	}
	return watchdog.Await(ctx, watched, min(endingPause, w.cfg.Stall), func(waited time.Duration) error {
		if (!local || waited < w.cfg.Stall) && w.mayStillEnd(ctx, files) {
			return nil
		}
		w.hanging.Add(1)
		go func() {
			err := <-done
			w.hanging.Add(-1)
			w.cfg.Logger.Debug("a disk answers again", "error", err)
		}()
		return errHanging
	})
}

// mayStillEnd reports whether a canceled job on these files can still be expected to return, so that it is worth
// waiting for. It returns false if the disk of a file hangs, or if the mover is shutting down and its grace period
// for running jobs has passed.
func (w *worker) mayStillEnd(ctx context.Context, files []storage.Replica) bool {
	select {
	case <-w.overdue:
		return false
	default:
		w.refreshFolders(context.WithoutCancel(ctx))
		return !w.hangs(files...)
	}
}

// limitStopTime starts a timer when ctx ends. After stopTime, the worker abandons all file operations that are
// still running, so that a hanging disk cannot block the mover's shutdown.
func (w *worker) limitStopTime(ctx context.Context) {
	context.AfterFunc(ctx, func() { time.AfterFunc(stopTime, func() { close(w.overdue) }) })
}
