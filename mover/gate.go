package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/storage"
)

// Only the functions move and purge take a file away from its final name. Writes never overwrite: they reach these two
// through storage.Content.Displace. TestOnlyThePurgeDestroysFiles fails if another caller appears.

const (
	// slowestMove is the assumed minimum speed of a storage that cannot rename, in bytes per second.
	slowestMove = 5 << 20
	// movePasses is how often a file is read or written if its storage cannot rename.
	movePasses = 4
)

// move renames a file of some size, and overwrites nothing.
func (m *Mover) move(ctx context.Context, file, to storage.Stored, size int64) error {
	longest := m.cfg.Stall + movePasses*time.Duration(size/slowestMove)*time.Second
	return m.change(ctx, longest, func(ctx context.Context) error { return file.Rename(ctx, to) }, file)
}

// purge destroys a file. The catalogue decides when: the file's trash_days have passed, an account has emptied it from
// the trash, or its RSE is short of space.
func (m *Mover) purge(ctx context.Context, file storage.Stored) error {
	return m.change(ctx, m.cfg.Stall, file.Delete, file)
}

// describe returns the size, the modification time and the checksums that a storage has for a file.
func (m *Mover) describe(ctx context.Context, file storage.Replica) (storage.Info, error) {
	var info storage.Info
	err := m.awaitWithin(ctx, m.cfg.Stall, func(ctx context.Context) (err error) {
		info, err = file.(storage.Stored).Stat(ctx)
		return err
	}, file)
	if err != nil { // the work may still write info
		return storage.Info{}, err
	}
	return info, nil
}

// stat is describe for a file that is to be changed. The error is storage.ErrShared if the storage takes the name for
// that of another file.
func (m *Mover) stat(ctx context.Context, file storage.Replica) (storage.Info, error) {
	info, err := m.describe(ctx, file)
	if err != nil || !storage.InFolder(file) {
		return info, err
	}
	return info, m.awaitWithin(ctx, m.cfg.Stall, func(context.Context) error { return storage.CheckSpelling(file) }, file)
}

// checkSame returns an error if a file has changed while the mover has read it.
func (m *Mover) checkSame(ctx context.Context, file storage.Stored, before storage.Info) error {
	now, err := m.stat(ctx, file)
	if err == nil && (now.Size != before.Size || !now.Modified.Equal(before.Modified)) {
		return errors.New("not deleted: the file has changed while it was checked")
	}
	return err
}

// change runs a request that changes a storage. If it is given up, the error is errUnderWay too.
func (m *Mover) change(ctx context.Context, longest time.Duration, request func(context.Context) error, file storage.Stored) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, longest, errStalled)
	defer cancel()
	err := m.await(ctx, func() error { return request(ctx) }, file)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", err, errUnderWay)
	}
	return err
}

// isUnanswered reports whether a storage may still carry out a request that has failed.
func isUnanswered(err error) bool {
	return errors.Is(err, errUnderWay) || storage.IsUnanswered(err)
}

// find returns the file of the first PFN that can be used, and that PFN.
func (m *Mover) find(pfns []string) (storage.Stored, string, error) {
	file, err := m.replicas.Find(pfns)
	if err != nil {
		return nil, "", err
	}
	for _, pfn := range pfns[1:] {
		if one, err := m.replicas.Find([]string{pfn}); err == nil && storage.SameFile(one, file) {
			return file.(storage.Stored), pfn, nil
		}
	}
	return file.(storage.Stored), pfns[0], nil
}
