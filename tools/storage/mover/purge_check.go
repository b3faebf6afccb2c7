package mover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// purgeCandidate is a stored file that the mover is about to destroy.
type purgeCandidate struct {
	client.Job
	file storage.Stored
	pfn  string
	// info describes the file as the mover has checked it. If exact is set, a redirector deletes only files like it.
	info  storage.Info
	exact bool
	// others has the catalogue's terms for the purge, or is nil if there are none.
	others *remaining
	// sums are the file's size and all its checksums, once the mover has read it.
	sums *checksum.Sums
	// outdated is the record of an outdated copy at its path, or nil. matchesEntry is set once a read has confirmed it.
	outdated     *client.DeletionJob
	matchesEntry bool
}

// keptError says why checkPurge keeps a file. It wraps no cause, so that callers do not blame the file's own storage.
// It advises no command: the node adds what would release the file, because it knows the reader's permissions.
type keptError struct {
	reason string
	// fault is set if something is wrong with another copy. Otherwise keeping the file is no failure.
	fault bool
	// irreplaceable is set if no verification of another copy would allow the purge.
	irreplaceable bool
}

func (e *keptError) Error() string { return "not purged: " + e.reason }

var (
	errTape     = errors.New("it is on a tape")
	errArchived = &keptError{reason: "its store has archived it, so the mover cannot compare it with the other copy", irreplaceable: true}
	// errUnique is the error for a file whose bytes differ from those of a right copy.
	errUnique = errors.New("its content differs from the other copies")
)

// checkPurge decides whether a stored file may be destroyed. It returns a *keptError if the other copies forbid that.
func (del *deleter) checkPurge(ctx context.Context, c *purgeCandidate) error {
	if c.others == nil {
		return nil
	}
	// Begin with a copy at the same RSE. It is the nearest, and it is missing if the storage has taken its name for the
	// candidate's, which the mover must then report.
	if i := slices.IndexFunc(c.others.Copies, func(other remainingCopy) bool { return other.RSE == c.RSE }); i > 0 {
		c.others.Copies[0], c.others.Copies[i] = c.others.Copies[i], c.others.Copies[0]
	}
	if c.others.KeepsLastCopies {
		return del.requireReadCopy(ctx, c)
	}
	return del.checkRemaining(ctx, c)
}

// requireReadCopy returns nil only if another copy was read in full and replaces the candidate: by this mover now or,
// if it cannot, by a verification since the candidate became due.
func (del *deleter) requireReadCopy(ctx context.Context, c *purgeCandidate) error {
	var (
		faults []error
		unread []remainingCopy
	)
	for _, other := range c.others.Copies {
		file, err := del.lookAtCopy(ctx, c, other)
		if err == nil {
			err = del.checkReadable(ctx, c, other, file)
		}
		if err == nil {
			if err := del.checkOwnContent(ctx, c); err != nil {
				return err
			}
			err = del.readRemaining(ctx, c, other, file)
		}
		switch {
		case err == nil:
			return del.checkNotModified(ctx, c.file, c.info)
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, errUnique):
			return keepUnique()
		case isOutOfReach(err):
			unread = append(unread, other)
		default:
			faults = append(faults, fmt.Errorf("%s:%s at %s: %w", c.others.Scope, c.others.Name, other.RSE, err))
		}
	}
	return del.requireVerifiedCopy(ctx, c, unread, faults)
}

// checkReadable reads one byte of another copy, so that the mover does not read the whole candidate in vain.
func (del *deleter) checkReadable(ctx context.Context, c *purgeCandidate, other remainingCopy, file storage.Stored) error {
	if other.Tape {
		return errTape
	}
	if c.others.Bytes == 0 {
		return nil
	}
	err := del.awaitWithin(ctx, del.cfg.Stall, func(ctx context.Context) error { return storage.ReadFirstByte(ctx, file) }, file)
	del.silentLooks.noteResult(ctx, other.RSE, err)
	del.reportWrongCopy(ctx, c.others.Job, other.RSE, err)
	return err
}

// requireVerifiedCopy returns nil if one of the copies that the mover cannot read was verified since the candidate
// became due. faults says what is wrong with the other copies.
func (del *deleter) requireVerifiedCopy(ctx context.Context, c *purgeCandidate, unread []remainingCopy, faults []error) error {
	for _, other := range unread {
		if !other.Verified {
			continue
		}
		if !del.isKnownApart(c, other) {
			reason := "it still lies at its path, and the mover cannot tell it from the copy at " + other.RSE + ", which it cannot read"
			return &keptError{reason: reason, irreplaceable: true}
		}
		if err := del.checkOwnContent(ctx, c); err != nil {
			return err
		}
		return del.checkNotModified(ctx, c.file, c.info)
	}
	switch {
	case len(faults) > 0:
		return &keptError{
			reason:        describeFaults(faults),
			fault:         slices.ContainsFunc(faults, isCertainFault),
			irreplaceable: len(unread) == 0 && areAllShared(faults),
		}
	case len(unread) > 0:
		return &keptError{reason: "the mover cannot read the copy at " + unread[0].RSE}
	}
	return &keptError{reason: "it may be the last copy, because no good copy of it counts"}
}

// describeFaults returns the reason to keep a file whose other copies have faults. The catalogue cuts off a long reason,
// so the details come last.
func describeFaults(faults []error) string {
	summary := "it may be the last intact copy"
	if areAllShared(faults) {
		summary += ", and emptying it may destroy the other copy too"
	}

	texts := make([]string, len(faults))
	for i, fault := range faults {
		texts[i] = fault.Error()
	}
	return summary + ": " + strings.Join(texts, "; ")
}

// areAllShared reports whether each of the other copies has turned out to be the candidate itself.
func areAllShared(faults []error) bool {
	return !slices.ContainsFunc(faults, func(fault error) bool { return !errors.Is(fault, storage.ErrShared) })
}

func keepUnique() error {
	return &keptError{reason: "it may be the last copy, because " + errUnique.Error(), irreplaceable: true}
}

// isKnownApart reports whether the candidate is another stored file than a copy that the mover cannot look at. A file
// in the trash has left the addresses of replicas, and of two RSEs that share a storage, at most one has a marker.
func (del *deleter) isKnownApart(c *purgeCandidate, other remainingCopy) bool {
	return inTrash(c.pfn) || other.RSE != c.RSE && (other.Tape || other.Marked && del.markers.hasMarker(c.RSE))
}

// checkOwnContent reads the candidate once, and keeps it unless it has the checksums that the other copies must have.
// A superseded candidate need only pass checkOutdated. But if it has the file's only checksum, an Adler-32, then that
// checksum does not say which copy is right, and the other copy must have the same bytes.
func (del *deleter) checkOwnContent(ctx context.Context, c *purgeCandidate) error {
	if err := del.checkOutdated(ctx, c); err != nil {
		return err
	}
	file := &c.others.DeletionJob
	if c.sums != nil || c.others.OnTape || c.others.Superseded && (hasStrongChecksum(file) || uint64(c.info.Size) != file.Bytes) {
		return nil
	}
	sums, err := del.readAllChecksums(ctx, c.file, file)
	switch {
	case err == nil:
		c.sums = &sums
	case c.others.Superseded && (errors.Is(err, storage.ErrDamaged) || errors.Is(err, syscall.EIO)):
		return nil
	case errors.Is(err, storage.ErrDamaged):
		return keepUnique()
	case storage.IsArchived(err):
		return errArchived
	}
	return err
}

// readRemaining reads another copy, and returns nil if it has the catalogue's checksums and, if the candidate was read,
// its content. It reports a wrong copy as suspicious, so that no later purge reads it again.
func (del *deleter) readRemaining(ctx context.Context, c *purgeCandidate, other remainingCopy, file storage.Stored) error {
	if other.Tape {
		return errTape
	}
	// A copy that a user has just written may be only in memory.
	err := del.awaitWithin(ctx, del.cfg.Stall, func(context.Context) error { return storage.Sync(file) }, file)
	var sums checksum.Sums
	if err == nil {
		sums, err = del.readAllChecksums(ctx, file, &c.others.DeletionJob)
	}
	del.silentLooks.noteResult(ctx, other.RSE, err)
	del.reportWrongCopy(ctx, c.others.Job, other.RSE, err)
	if err == nil && c.sums != nil && sums != *c.sums {
		return errUnique
	}
	return err
}

// readAllChecksums is readChecksums, but always returns a SHA-256 too.
func (w *worker) readAllChecksums(ctx context.Context, file storage.Replica, want *client.DeletionJob) (checksum.Sums, error) {
	return w.readThrough(ctx, checksum.NewHasher(), file, want)
}

// isOutOfReach reports whether an error says only that this mover cannot read a copy, and nothing against the copy.
// A status from 500 or a dropped connection counts against it, because servers report their disks' I/O errors that way.
func isOutOfReach(err error) bool {
	_, isNetwork := errors.AsType[*net.OpError](err)
	return errors.Is(err, errElsewhere) || errors.Is(err, errTape) || errors.Is(err, errStalled) || errors.Is(err, fs.ErrPermission) ||
		isNetwork && !storage.IsServerFault(err) || storage.IsArchived(err)
}
