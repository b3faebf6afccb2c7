package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/storage"
)

// The function gate is the only one that deletes or renames a file with a final name. Writes never overwrite: they call
// it through storage.Content.Displace. TestOnlyTheGateDestroysFiles fails if another caller appears.

// order asks the gate to take a file away from its name.
type order struct {
	file storage.Stored
	// prove gets what the storage says of the file, and decides on its fate. After an error, the file is not touched.
	prove func(ctx context.Context, info storage.Info) (verdict, error)
}

// verdict is the fate of a file. The zero value leaves it where it is.
type verdict struct {
	destroy bool
	// quick is set if the proof has asked no server, so that the description of the file is still fresh.
	quick bool
	// exact is set if only the described content is given up, so that a twin behind a redirector stays if it differs.
	exact bool
	// to is the new name of a file that is moved. settle, if set, is called with the result of that move.
	to     storage.Stored
	settle func(ctx context.Context, moved error) error
}

// slowestMove is the assumed minimum copy speed of a storage that cannot rename, in bytes per second.
const slowestMove = 5 << 20

// gate carries out an order. It returns false if there was no file.
func (m *Mover) gate(ctx context.Context, o order) (found bool, err error) {
	info, err := m.stat(ctx, o.file)
	if errors.Is(err, storage.ErrMissing) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	v, err := o.prove(ctx, info)
	switch {
	case err != nil:
	case v.to != nil:
		longest := m.cfg.Stall + time.Duration(info.Size/slowestMove)*time.Second
		err = m.change(ctx, longest, func(ctx context.Context) error { return o.file.Rename(ctx, v.to) }, o.file)
		if v.settle != nil {
			err = v.settle(ctx, err)
		}
	case v.destroy:
		if !v.quick {
			err = m.checkSame(ctx, o.file, info)
		}
		if v.exact {
			ctx = storage.OnlyLike(ctx, info)
		}
		if err == nil {
			err = m.change(ctx, m.cfg.Stall, o.file.Delete, o.file)
		}
	}
	return true, err
}

// stat describes a file within the time Config.Stall.
func (m *Mover) stat(ctx context.Context, file storage.Stored) (storage.Info, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, m.cfg.Stall, errStalled)
	defer cancel()
	var info storage.Info
	err := m.await(ctx, func() (err error) {
		info, err = file.Stat(ctx)
		return err
	}, file)
	if err == nil {
		return info, nil
	}
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	return storage.Info{}, err
}

// checkSame returns an error if a file has changed while its proof was made.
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
