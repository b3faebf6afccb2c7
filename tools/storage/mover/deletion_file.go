package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// deletion is a deletion job together with its stored file.
type deletion struct {
	*deletionJob
	file storage.Stored
	pfn  string
	info storage.Info
	// doubt, if set, says why the stored file may hold a person's work, belong to another replica or be the last copy.
	// Such a file must go to the trash, and must not be purged directly.
	doubt error
}

// mayDiffer reports whether the replica is bad or its transfer never finished, so that its file may have any
// content.
func (d *deletion) mayDiffer() bool { return d.Unproven || d.Lost }

// fate is the action that a deletion takes on a stored file.
type fate int

const (
	// spared means that the stored file stays, because it does not belong to this replica alone. The job still
	// counts as done.
	spared fate = iota
	trashed
	purged
)

// deleteFile moves the file of a replica to the trash, or deletes it permanently if it is already due to be purged.
func (del *deleter) deleteFile(ctx context.Context, job *deletionJob) error {
	file, pfn, err := del.findFile(job.PFNs)
	if err != nil {
		return err
	}
	d := &deletion{deletionJob: job, file: file, pfn: pfn}
	d.info, err = del.describeOwnFile(ctx, file)
	switch {
	// A replica that is bad or has never arrived may never have had a file or a folder. Its missing file therefore
	// does not suggest an unmounted disk, and it is enough to check that the storage as a whole is usable.
	case errors.Is(err, storage.ErrMissing) && d.mayDiffer():
		err = del.markers.checkStorage(ctx, d.RSE)
	case errors.Is(err, storage.ErrMissing):
		err = del.markers.confirmMissing(ctx, d.RSE, pfn, d.Path)
	case errors.Is(err, storage.ErrShared):
		del.warnSpared(d, err)
		err = nil
	case isBrokenLink(pfn, err):
		err = del.deleteLink(ctx, d)
	case err == nil:
		chosen, refusal := del.chooseFate(ctx, d)
		// The check that forbids deleting the file may have failed at another RSE's storage. This RSE's storage has
		// just responded, so take it off the list of unresponsive RSEs that deletions avoid.
		if refusal != nil {
			del.silentDeletions.Delete(job.RSE)
			return refusal
		}
		err = del.applyFate(ctx, d, chosen)
	}
	del.noteFileResult(ctx, &del.silentDeletions, &job.Job, file, err)
	return err
}

func (del *deleter) warnSpared(d *deletion, reason error) {
	del.cfg.Logger.Warn("the replica is deleted from the catalogue, and the stored file stays", "file", d.Scope+":"+d.Name, "rse", d.RSE, "reason", reason)
}

// chooseFate decides whether a deletion spares, trashes or purges the stored file. If it returns an error, the
// file must not be touched.
func (del *deleter) chooseFate(ctx context.Context, d *deletion) (fate, error) {
	if shared, err := del.isShared(ctx, d); shared || err != nil {
		return spared, err
	}
	if err := del.checkKnown(ctx, d); err != nil {
		return spared, fmt.Errorf("not deleted, because it is not the file that the catalogue knows; declare the replica bad "+
			"to give the file up, or delete the replica from the catalogue to keep the file: %w", differenceError{err})
	}
	if d.NeverArrivedSince != 0 {
		switch err := del.checkLeftover(ctx, d); {
		case errors.Is(err, errOtherContent), errors.Is(err, storage.ErrDamaged):
			del.warnSpared(d, fmt.Errorf("the replica has never arrived: %w", err))
			return spared, nil
		case err != nil:
			return spared, fmt.Errorf("not deleted, because the replica has never arrived, and the file at its path may be another one: %w", err)
		}
	}
	if !d.isPurgeDue() {
		return trashed, nil
	}

	if d.doubt == nil && d.NeverArrivedSince == 0 {
		d.doubt = del.checkUnedited(ctx, d)
	}
	switch {
	case d.doubt == nil:
		return purged, nil
	case d.Trash == trashOn:
		return trashed, nil
	}
	return spared, fmt.Errorf("not deleted, because the trash is off; set trash_days, or delete the replica from the catalogue: %w", d.doubt)
}

func (del *deleter) applyFate(ctx context.Context, d *deletion, chosen fate) error {
	if chosen == spared {
		return nil
	}
	if chosen == purged {
		err := del.purgeFile(ctx, &purgeCandidate{Job: d.Job, file: d.file, pfn: d.pfn, info: d.info, exact: !d.mayDiffer(), others: d.Remaining})
		if _, kept := errors.AsType[*keptError](err); !kept {
			return err
		}
		d.doubt = err // if no other copy is in sight, the file goes to the trash even where the trash is off
	}
	entry, err := del.addTrash(ctx, trashRequest{Job: d.Job}, d.info)
	if err != nil {
		return err
	}
	if entry.ID == 0 {
		return cmp.Or(d.doubt, errors.New("not deleted yet: the trash is off, and the file had no other good copy when the job began"))
	}
	if d.doubt != nil && d.isPurgeDue() {
		entry.reason = d.doubt.Error()
		del.cfg.Logger.Warn("a file goes to the trash instead of being purged", "file", d.Scope+":"+d.Name, "rse", d.RSE, "reason", d.doubt)
	}
	return del.trashFile(ctx, entry, d.file, d.pfn, d.info, func() { del.unconfirmed.Store(d.Job, entry.newReport(true)) })
}

// checkKnown returns an error if the stored file that is to be deleted lacks the size or checksum that the
// catalogue records. A replica that is bad or has never arrived passes, because its file may have any content.
func (del *deleter) checkKnown(ctx context.Context, d *deletion) error {
	err := checkDescription(d.info, &d.DeletionJob)
	switch {
	case err == nil, d.mayDiffer():
		return nil
	// The size matches, so only the checksum that the storage reports differs from the catalogue's. Read the file to
	// compute it, because the reported value may not be a real checksum, as with some ETags.
	case uint64(d.info.Size) == d.Bytes:
		_, err = del.readChecksums(ctx, d.file, &d.DeletionJob)
	}
	return err
}

// isDeclaredBad reports whether the replica of a job was declared bad. It returns false if the catalogue does not
// respond.
func (w *worker) isDeclaredBad(ctx context.Context, job client.Job) bool {
	file := client.DIDName{Scope: job.Scope, Name: job.Name}
	for bad, err := range w.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "B", RSE: job.RSE, File: file}) {
		if err == nil && bad.Scope == job.Scope && bad.Name == job.Name {
			return true
		}
	}
	return false
}

// checkUnedited returns an error if a person or program may have written other content to the file since it arrived.
func (del *deleter) checkUnedited(ctx context.Context, d *deletion) error {
	if !modifiedSince(d.info, d.UnchangedSince) {
		return nil
	}
	if err := del.checkRightOrPart(ctx, d, errors.New("the catalogue has no checksum of it")); err != nil {
		return fmt.Errorf("the file was modified after its registration: %w", differenceError{err})
	}
	return nil
}

// checkLeftover returns nil if the stored file was left behind by an unfinished transfer of the replica, and is
// not an unrelated file at the same path.
func (del *deleter) checkLeftover(ctx context.Context, d *deletion) error {
	written := d.info.Modified
	if d.Survivor != nil && len(d.Survivor.PFNs) > 0 || hasChecksum(&d.DeletionJob) {
		// A modification time in whole seconds cannot show whether the file was written before or after the
		// transfer was requested in the same second. Assume after, and let the later comparison of the content
		// decide whether the file is a leftover of that transfer.
		written = endOfSecond(written)
	}
	if written.UnixMicro() < d.NeverArrivedSince && !written.IsZero() {
		return fmt.Errorf("%w: it was there before the request", errOtherContent)
	}
	return del.checkRightOrPart(ctx, d, checkDescription(d.info, &d.DeletionJob))
}

// checkRightOrPart reads the stored file that is to be deleted, and returns nil if it has the registered content or
// a prefix of it. If there is neither a checksum nor another copy to compare with, it returns the error that the
// caller passed as unknown.
func (del *deleter) checkRightOrPart(ctx context.Context, d *deletion, unknown error) error {
	var other storage.Stored
	if d.Survivor != nil {
		other, _, _ = del.findFile(d.Survivor.PFNs) // nil if this mover cannot reach the surviving replica
	}
	err := unknown
	if other != nil {
		err = del.checkContained(ctx, d.file, other)
	} else if hasChecksum(&d.DeletionJob) {
		_, err = del.readChecksums(ctx, d.file, &d.DeletionJob)
	}
	if err != nil {
		return err
	}
	return del.checkNotModified(ctx, d.file, d.info)
}

// isBrokenLink reports whether the error failure, from a stat of a PFN, is caused by a dangling symbolic link.
func isBrokenLink(pfn string, failure error) bool {
	// Read the link only if the stat failed with a PathError. Such an error shows that the disk responds, so
	// reading the link will not hang.
	var answered *fs.PathError
	name := marker.LocalPath(pfn)
	if name == "" || !errors.As(failure, &answered) {
		return false
	}
	if _, err := os.Readlink(name); err != nil {
		return false
	}
	_, err := os.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// deleteLink deletes a dangling symbolic link at a replica's path, unless another replica has the same path. No
// content is lost with it.
func (del *deleter) deleteLink(ctx context.Context, d *deletion) error {
	if shared, err := del.findSharer(ctx, d); shared != "" || err != nil {
		return err
	}
	return del.purgeFile(ctx, &purgeCandidate{file: d.file})
}
