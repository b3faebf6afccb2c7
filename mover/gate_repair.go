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
		err = m.displace(ctx, job, file, from, pfn)
		if isUnanswered(err) {
			return fmt.Errorf("%s: %w", err.Error(), storage.ErrDeleting)
		}
		return err
	}
}

// displace moves the file that has the name of a copy to the trash, or purges it if that is due already.
func (m *Mover) displace(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, pfn string) error {
	info, err := m.stat(ctx, file)
	if errors.Is(err, storage.ErrMissing) {
		return nil
	}
	var entry trashEntry
	if err == nil {
		entry, err = m.recordDisplaced(ctx, job, file, from, pfn, info)
	}
	if err != nil { // not wrapped: it says nothing about the source
		return fmt.Errorf("the file that is at %s already is not replaced: %s", job.RSE, err.Error())
	}
	if entry.ID != 0 {
		return m.trashFile(ctx, entry, file, pfn, info)
	}
	if !m.mine(ctx, job) {
		return errLost
	}
	if err := m.checkSame(ctx, file, info); err != nil {
		return err
	}
	return m.purge(ctx, file)
}

// recordDisplaced checks that a copy may displace a file, and returns the file's entry in the trash, if it gets one.
// Only the storage knows which names are one file. So the file must be a registered replica, or a leftover of this copy.
func (m *Mover) recordDisplaced(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, pfn string, info storage.Info) (none trashEntry, _ error) {
	if inTrash(pfn) {
		return none, errors.New("it is in the trash")
	}
	users, err := m.usersOf(ctx, job.RSE, pfn)
	oldNode := errors.Is(err, errOldNode)
	if err != nil && !oldNode {
		return none, err
	}
	if other, err := m.otherUser(ctx, users, job.Job); err != nil || other != nil {
		return none, cmp.Or(err, fmt.Errorf("it is the file of %s", other))
	}
	inPlace, err := m.checkInPlace(ctx, job, info)
	if err != nil {
		return none, err
	}
	isRepair := job.Unvouched || m.isDeclaredBad(ctx, job.Job)
	if !isRepair {
		if err := m.checkContained(ctx, file, from); err != nil {
			return none, fmt.Errorf("the catalogue does not know it; move it away, or quarantine it with dapple check: %w", err)
		}
	}
	if isRepair && job.Adler32 != "" && job.MD5 != "" && !job.md5OfSource { // the copy itself compares only one checksum
		if _, err := m.readChecksums(ctx, from, &job.DeletionJob); err != nil {
			return none, fmt.Errorf("the source must match both checksums: %w", err)
		}
	}
	entry, err := m.addTrash(ctx, trashRequest{Job: job.Job, Repair: true, oldNode: oldNode}, info)
	switch {
	case err != nil || entry.ID != 0:
		return entry, err
	case inPlace:
		return none, errors.New("the folder was catalogued in place, and has no trash: move it away, or set trash_days")
	case entry.Trash != trashOff: // the cluster has no trash yet
		return none, nil
	case isRepair && (!entry.DeclaredBad || modifiedSince(info, entry.UnchangedSince)):
		if err := m.checkContained(ctx, file, from); err != nil {
			return none, fmt.Errorf("the trash is off, and the file may be a person's work; move it away, or set trash_days: %w", err)
		}
	}
	return none, m.probeShared(ctx, file, []storage.Replica{from})
}
