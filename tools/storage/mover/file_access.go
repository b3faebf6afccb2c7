package mover

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// worker has what the copier, the deleter and the scrubber share: the configuration, access to files with time limits,
// and the queues of jobs. It is safe for concurrent use.
type worker struct {
	cfg      Config
	replicas *storage.Replicas
	markers  *surveyor
	// missing remembers which storage folders the mover has found missing, so that it logs each one only once.
	missing missingFolders
	found   findings
	// failed counts the jobs that have failed. hanging counts the jobs that the mover has abandoned, and that are
	// still blocked on a disk that does not respond.
	failed, hanging atomic.Int64
	// hangs reports whether the disk of one of the files hangs. It is storage.Hangs, except in tests.
	hangs func(files ...storage.Replica) bool
	// overdue is closed when the grace period of a shutdown (stopTime) has passed. The mover then stops waiting for
	// storage operations that are still running.
	overdue chan struct{}
}

func newWorker(cfg Config, replicas *storage.Replicas) *worker {
	w := &worker{cfg: cfg, replicas: replicas, hangs: storage.Hangs, overdue: make(chan struct{})}
	w.markers = &surveyor{worker: w, away: map[string]error{}}
	return w
}

// findFile takes the alternative PFNs of one replica, and picks the first that this mover can access. It returns a
// handle of the stored file, and the PFN.
func (w *worker) findFile(pfns []string) (storage.Stored, string, error) {
	file, err := w.replicas.Find(pfns)
	if err != nil {
		return nil, "", err
	}
	for _, pfn := range pfns[1:] {
		if one, err := w.replicas.Find([]string{pfn}); err == nil && storage.SameFile(one, file) {
			return file.(storage.Stored), pfn, nil
		}
	}
	return file.(storage.Stored), pfns[0], nil
}

// describeFile returns the size, the modification time and the checksums that a storage has for a file.
func (w *worker) describeFile(ctx context.Context, file storage.Replica) (storage.Info, error) {
	var info storage.Info
	err := w.awaitWithin(ctx, w.cfg.Stall, func(ctx context.Context) (err error) {
		info, err = file.(storage.Stored).Stat(ctx)
		return err
	}, file)
	// Do not read info after an error: an abandoned Stat may still be writing to it.
	if err != nil {
		return storage.Info{}, err
	}
	return info, nil
}

// describeOwnFile returns the size, the modification time and the checksums of a file that the mover is about to
// change. It returns storage.ErrShared if the file system ignores case, and the name matches a file that is
// spelled differently.
func (w *worker) describeOwnFile(ctx context.Context, file storage.Replica) (storage.Info, error) {
	info, err := w.describeFile(ctx, file)
	if err != nil || !storage.InFolder(file) {
		return info, err
	}
	return info, w.awaitWithin(ctx, w.cfg.Stall, func(context.Context) error { return storage.CheckSpelling(file) }, file)
}

// checkNotModified returns an error if a file has changed while the mover has read it.
func (w *worker) checkNotModified(ctx context.Context, file storage.Stored, before storage.Info) error {
	now, err := w.describeOwnFile(ctx, file)
	if err == nil && (now.Size != before.Size || !now.Modified.Equal(before.Modified)) {
		return errors.New("not deleted: the file has changed while it was checked")
	}
	return err
}

// changeStorage runs a storage request that changes a file, and waits for at most longest. If it stops waiting
// because of that limit or ctx, the error wraps errUnderWay, which means that the storage may still carry out the
// request.
func (w *worker) changeStorage(ctx context.Context, longest time.Duration, request func(context.Context) error, file storage.Stored) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, longest, errStalled)
	defer cancel()
	err := w.awaitWork(ctx, func() error { return request(ctx) }, file)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", err, errUnderWay)
	}
	return err
}

// isUnanswered reports whether a storage may still carry out a request that has failed.
func isUnanswered(err error) bool {
	return errors.Is(err, errUnderWay) || storage.IsUnanswered(err)
}

// findFiles returns the files of those PFNs that the mover can use.
func (w *worker) findFiles(pfns []string) (files []storage.Replica) {
	for _, pfn := range pfns {
		if file, err := w.replicas.Find([]string{pfn}); err == nil {
			files = append(files, file)
		}
	}
	return files
}

func (w *worker) confirmFinding(ctx context.Context, replica storage.Replica, shown error) error {
	return w.awaitWithin(ctx, w.cfg.Stall, func(ctx context.Context) error { return replica.Confirm(ctx, shown) }, replica)
}
