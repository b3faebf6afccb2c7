package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/storage"
)

// displacer returns the function that frees the name of a copy. It calls moved while it works: each of its steps has a
// time limit of its own.
func (m *Mover) displacer(job *copyJob, from storage.Replica, moved func() error) func(context.Context) error {
	return func(ctx context.Context) error {
		file, pfn, err := m.find(job.PFNs)
		if err != nil {
			return err
		}
		working, stop := context.WithCancel(ctx)
		defer stop()
		go func() {
			for ticks := time.Tick(m.cfg.Stall / 4); moved() == nil; {
				select {
				case <-working.Done():
					return
				case <-ticks:
				}
			}
		}()
		_, err = m.gate(ctx, order{file, func(ctx context.Context, info storage.Info) (verdict, error) {
			v, err := m.proveRepair(ctx, job, file, from, pfn, info)
			if err != nil { // not wrapped: it says nothing about the source
				return v, fmt.Errorf("the file that is at %s already is not replaced: %s", job.RSE, err.Error())
			}
			return v, nil
		}})
		if isUnanswered(err) {
			return fmt.Errorf("%s: %w", err.Error(), storage.ErrDeleting)
		}
		return err
	}
}

// proveRepair decides on the file that has the name of a copy. It goes to the trash if there is one.
func (m *Mover) proveRepair(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, pfn string, info storage.Info) (verdict, error) {
	if inTrash(pfn) {
		return verdict{}, errors.New("it is in the trash")
	}
	users, err := m.usersOf(ctx, job.RSE, pfn)
	oldNode := errors.Is(err, errOldNode)
	if err != nil && !oldNode {
		return verdict{}, err
	}
	if other, err := m.otherUser(ctx, users, job.Job); err != nil || other != nil {
		return verdict{}, cmp.Or(err, fmt.Errorf("it is the file of %s", other))
	}
	inPlace, err := m.checkInPlace(ctx, job, info)
	if err != nil {
		return verdict{}, err
	}
	entry, err := m.addTrash(ctx, trashRequest{Job: job.Job, Repair: true, oldNode: oldNode}, info)
	switch {
	case err != nil:
		return verdict{}, err
	case entry.Trash == trashOn:
		return m.toTrash(ctx, entry, pfn)
	case inPlace:
		return verdict{}, errors.New("the folder was catalogued in place, and has no trash: move it away, or set trash_days")
	case entry.Trash == trashOff:
		err = m.proveReplaceable(ctx, job, file, from, entry.DeclaredBad && !modifiedSince(info, entry.UnchangedSince))
	}
	if err == nil && !m.mine(ctx, job) {
		err = errLost
	}
	return verdict{destroy: true}, err
}

// proveReplaceable returns nil if a file may be overwritten without a trash: the source is right, and the file is
// rotten or only a part of the source.
func (m *Mover) proveReplaceable(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, rotten bool) error {
	if err := m.probeShared(ctx, file, []storage.Replica{from}); err != nil {
		return err
	}
	if job.Adler32 == "" && job.MD5 == "" || !rotten {
		if err := m.checkContained(ctx, file, from); err != nil {
			return fmt.Errorf("the trash is off, and the file is not proven to be damaged; move it away, or set trash_days: %w", err)
		}
		return nil
	}
	if err := m.readWhole(ctx, from, strongest(job.DeletionJob)); err != nil {
		return fmt.Errorf("the trash is off, and the source is not proven to be right: %w", err)
	}
	// Two contents may have one Adler-32. Then nothing shows which of them is right.
	known := job.DeletionJob
	if job.md5OfSource {
		known.MD5 = ""
	}
	err := m.readWhole(ctx, file, strongest(known))
	if err == nil {
		return m.checkContained(ctx, file, from)
	}
	if errors.Is(err, storage.ErrDamaged) {
		return nil
	}
	return err
}
