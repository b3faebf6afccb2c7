package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// newDisplacer returns the callback (storage.Content.Displace) that moves an existing file away from the
// destination of a copy. While it runs, the callback calls moved at intervals to report progress, so that the copy
// does not time out as stalled. The callback's own steps have separate time limits.
func (c *copier) newDisplacer(job *copyJob, from storage.Replica, moved func() error) func(context.Context) error {
	return func(ctx context.Context) error {
		file, pfn, err := c.findFile(job.PFNs)
		if err != nil {
			return err
		}
		working, stop := context.WithCancel(ctx)
		defer stop()
		go func() {
			for ticks := time.Tick(c.cfg.Stall / 4); moved() == nil; {
				select {
				case <-working.Done():
					return
				case <-ticks:
				}
			}
		}()
		err = c.displaceFile(ctx, job, file, from, pfn)
		if isUnanswered(err) {
			return fmt.Errorf("%s: %w", err.Error(), storage.ErrDeleting)
		}
		return err
	}
}

// displaceFile moves the file that occupies the destination of a copy to the trash. If the catalogue creates no
// trash entry for the file, displaceFile deletes it permanently.
func (c *copier) displaceFile(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, pfn string) error {
	info, err := c.describeOwnFile(ctx, file)
	if errors.Is(err, storage.ErrMissing) {
		return nil
	}
	var entry trashEntry
	if err == nil {
		entry, err = c.recordDisplaced(ctx, job, file, from, pfn, info)
	}
	// Do not wrap the error, so that callers do not mistake it for a fault of the source.
	if err != nil {
		return fmt.Errorf("the file that is at %s already is not replaced: %s", job.RSE, err.Error())
	}
	if entry.ID != 0 {
		return c.deleter.trashFile(ctx, entry, file, pfn, info, func() { c.deleter.confirmTrash(ctx, entry.newReport(true)) })
	}
	if !c.holdsLease(ctx, job) {
		return errLeaseLost
	}
	if err := c.checkNotModified(ctx, file, info); err != nil {
		return err
	}
	return c.deleter.purgeFile(ctx, &purgeCandidate{file: file, others: entry.Remaining})
}

// recordDisplaced checks that a copy job may remove the existing file at its destination, and returns that file's
// trash entry, if it gets one. The file must be the registered replica that is being repaired, or a leftover of
// this copy. Any other file may belong to another replica, because different paths can lead to the same file, and
// only the storage knows which do.
func (c *copier) recordDisplaced(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, pfn string, info storage.Info) (none trashEntry, _ error) {
	if inTrash(pfn) {
		return none, errors.New("it is in the trash")
	}
	users, err := c.deleter.findPathUsers(ctx, job.RSE, pfn)
	if err != nil {
		return none, err
	}
	if other, err := c.deleter.findOtherUser(ctx, users, job.Job); err != nil || other != nil {
		return none, cmp.Or(err, fmt.Errorf("it is the file of %s", other))
	}
	if !c.isUnmovedEntry(ctx, job, pfn, info) {
		return c.recordReplaced(ctx, job, file, from, info)
	}
	entry, err := c.deleter.addTrash(ctx, trashRequest{Job: job.Job, Repair: true}, info)
	if err == nil && entry.ID == 0 {
		err = errors.New("it belongs to the trash, which is off: an administrator must empty the trash, or set trash_days")
	}
	return entry, err
}

// isUnmovedEntry reports whether the file at the destination of a copy is an earlier replica that has a trash entry,
// but has stayed at its path because the storage was full.
func (c *copier) isUnmovedEntry(ctx context.Context, job *copyJob, pfn string, info storage.Info) bool {
	// After an error, the file counts as unknown, and stays.
	entries, _ := client.Collect(c.cfg.Client.ListTrash(ctx, client.TrashQuery{RSEExpression: job.RSE, Scope: job.Scope, Name: job.Name}))
	return slices.ContainsFunc(entries, func(e client.TrashEntry) bool {
		return e.TrashPath == e.Path && strings.HasSuffix(pfn, e.Path) && isUnchangedSinceDeletion(&e, info)
	})
}

// recordReplaced is recordDisplaced for a file that neither another replica nor a trash entry has.
func (c *copier) recordReplaced(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, info storage.Info) (none trashEntry, _ error) {
	inPlace, err := c.checkInPlace(ctx, job, info)
	if err != nil {
		return none, err
	}
	isRepair := job.Unvouched || c.isDeclaredBad(ctx, job.Job)
	if err := c.checkContents(ctx, job, file, from, isRepair); err != nil {
		return none, err
	}
	entry, err := c.deleter.addTrash(ctx, trashRequest{Job: job.Job, Repair: true}, info)
	switch {
	case err != nil || entry.ID != 0:
		return entry, err
	case inPlace:
		return none, errors.New("the folder was catalogued in place, and has no trash: move it away, or set trash_days")
	case isRepair && (!entry.DeclaredBad || modifiedSince(info, entry.UnchangedSince)):
		if err := c.checkContained(ctx, file, from); err != nil {
			return none, fmt.Errorf("the trash is off, and the file may be a person's work; move it away, or set trash_days: %w", err)
		}
	}
	return none, c.probeShared(ctx, file, []storage.Replica{from})
}

// checkContents returns an error unless a copy from the source may overwrite the file at its destination. To repair
// a replica, the source must match every known checksum. Otherwise the existing file must be a prefix of the
// source, such as an interrupted copy leaves behind.
func (c *copier) checkContents(ctx context.Context, job *copyJob, file storage.Stored, from storage.Replica, isRepair bool) error {
	if !isRepair {
		if err := c.checkContained(ctx, file, from); err != nil {
			return fmt.Errorf("the catalogue does not know it; move it away, or quarantine it with dapple check: %w", err)
		}
	}
	// Before a repair, verify all checksums of the source, because a direct copy verifies only the Adler-32.
	if isRepair && job.Adler32 != "" && hasStrongChecksum(&job.DeletionJob) && !job.md5OfSource {
		if _, err := c.readChecksums(ctx, from, &job.DeletionJob); err != nil {
			return fmt.Errorf("the source must match all checksums: %w", err)
		}
	}
	return nil
}
