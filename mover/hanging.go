package mover

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/storage"
)

// A system call on a disk that hangs, such as one of a file server that is gone, does not end when
// its context does. The mover leaves such work alone, so that its workers can go on elsewhere.

const (
	// endingPause is the time that work may continue after its context has ended, before the mover checks
	// whether its disk hangs.
	endingPause = time.Second
	// stopTime is the maximum time that work on files may take to end after the mover was stopped. It is
	// shorter than lastReports, so that the catalogue still hears of it.
	stopTime = 12 * time.Second
	// mostHanging is the number of hanging jobs at which the mover stops starting jobs in folders. Each keeps
	// a thread, and a process with 10,000 threads crashes.
	mostHanging = 1000
)

var errHanging = fmt.Errorf("%w: its disk does not answer", errStalled)

// await does work on files, and returns its error. It returns errHanging if the context has ended
// and the disk of a file does not answer. The folder may answer while a disk mounted below it does
// not, so work in a folder has the time Config.Stall to end.
func (m *Mover) await(ctx context.Context, work func() error, files ...storage.Replica) error {
	local := storage.InFolder(files...)
	if local && m.hanging.Load() >= mostHanging {
		return fmt.Errorf("%w, and so do those of %d other jobs: start the mover again when they answer", errHanging, mostHanging)
	}
	done := make(chan error, 1)
	go func() { done <- work() }() // ends when the disk answers
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	var longest <-chan time.Time
	if local {
		longest = time.After(m.cfg.Stall)
	}
	for hangs := false; !hangs; {
		select {
		case err := <-done:
			return err
		case <-longest:
			hangs = true
		case <-m.overdue:
			hangs = true
		case <-time.After(endingPause):
			m.folders(context.WithoutCancel(ctx))
			hangs = m.hangs(files...)
		}
	}
	m.hanging.Add(1)
	go func() {
		err := <-done
		m.hanging.Add(-1)
		m.cfg.Logger.Debug("a disk answers again", "error", err)
	}()
	return errHanging
}

// endWork ends all work on files that has not ended some time after the context.
func (m *Mover) endWork(ctx context.Context) {
	context.AfterFunc(ctx, func() { time.AfterFunc(stopTime, func() { close(m.overdue) }) })
}
