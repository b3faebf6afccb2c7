package mover

import (
	"context"
	"errors"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A replacement makes a trash entry without looking at the storage. So the file at the entry's path may be another
// file, or the present content under a second name.

var errOtherFile = &keptError{
	reason:        "it may be the last copy, because the file at its path lacks the checksums of the earlier content; move that file away",
	irreplaceable: true,
}

// describeOutdated returns the size and checksums of an outdated copy that still lies at its path. It returns nil for
// other entries, and for those without checksums.
func (f *trashedFile) describeOutdated() *client.DeletionJob {
	record := &client.DeletionJob{Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5, SHA256: f.SHA256}
	if f.Cause != causeOutdated || !f.isUnmoved() || !hasChecksum(record) {
		return nil
	}
	return record
}

// checkOutdated reads an outdated copy at its path once, and keeps it unless it has the checksums of its entry.
func (del *deleter) checkOutdated(ctx context.Context, c *purgeCandidate) error {
	if c.outdated == nil || c.matchesEntry || c.others.OnTape {
		return nil
	}
	_, err := del.readChecksums(ctx, c.file, c.outdated)
	switch {
	case err == nil:
		c.matchesEntry, c.exact = true, true
	case errors.Is(err, storage.ErrDamaged):
		return errOtherFile
	case storage.IsArchived(err):
		return errArchived
	}
	return err
}

// isIntactAtFreshPath reads an outdated copy at a random path of dapple put, and reports whether it has the MD5 or SHA-256
// of its entry. Nothing writes such a path twice, so a later modification time then only shows that the storage's
// clock is ahead. It returns false for all other files.
func (del *deleter) isIntactAtFreshPath(ctx context.Context, c *purgeCandidate) (bool, error) {
	isReadable := c.outdated != nil && (c.others == nil || !c.others.OnTape)
	if !isReadable || !hasStrongChecksum(c.outdated) || uint64(c.info.Size) != c.outdated.Bytes || FreshPart(c.pfn) == "" {
		return false, nil
	}
	_, err := del.readChecksums(ctx, c.file, c.outdated)
	if errors.Is(err, storage.ErrDamaged) {
		return false, nil
	}
	if err == nil {
		err = del.checkNotModified(ctx, c.file, c.info)
	}
	if err != nil {
		return false, err
	}
	c.matchesEntry, c.exact = true, true
	return true, nil
}

// isReplacedByPut reports whether a copy at the candidate's own server has a random path from dapple put, which the
// candidate's path does not share. No spelling then makes the two one file. Different contents would not show that,
// because a cache may serve the earlier content. The purge must still read both files.
func (c *purgeCandidate) isReplacedByPut(other remainingCopy) bool {
	if c.outdated == nil || other.RSE != c.RSE || other.Tape || len(other.PFNs) == 0 || !hasChecksum(&c.others.DeletionJob) {
		return false
	}
	part := FreshPart(other.PFNs[0])
	return part != "" && !strings.Contains(strings.ToLower(c.pfn), part)
}

// readBothVersions returns nil if an outdated copy and the copy that has replaced it both match their records.
func (del *deleter) readBothVersions(ctx context.Context, c *purgeCandidate, other remainingCopy, file storage.Stored) error {
	if err := del.checkOutdated(ctx, c); err != nil {
		return err
	}
	if err := del.readRemaining(ctx, c, other, file); err != nil {
		return err
	}
	return del.checkNotModified(ctx, c.file, c.info)
}
