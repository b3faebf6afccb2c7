package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/storage"
)

// deletion is the file of a deletion job.
type deletion struct {
	*deletionJob
	file storage.Stored
	pfn  string
	info storage.Info
	// survivorInfo describes the survivor if the search for links has seen it.
	survivorInfo *storage.Info
}

// mayDiffer reports whether the catalogue does not expect the right content.
func (d *deletion) mayDiffer() bool { return d.Unproven || d.Lost }

// isUntouched reports whether the file should have the right content, and nothing has modified it.
func (d *deletion) isUntouched() bool {
	return !d.mayDiffer() && !modifiedSince(d.info, d.UnchangedSince)
}

// proveDeletion decides on the file of a replica. A file that is another replica's too stays, and the job is done.
func (m *Mover) proveDeletion(ctx context.Context, d *deletion) (verdict, error) {
	if shared, err := m.isShared(ctx, d); shared || err != nil {
		return verdict{}, err
	}
	if err := checkDescription(d.info, &d.DeletionJob); err != nil && !d.mayDiffer() && !m.learnBad(ctx, d) {
		return verdict{}, fmt.Errorf("not deleted, because it is not the file that the catalogue knows; declare the replica bad "+
			"to give the file up, or delete the replica from the catalogue to keep the file: %w", differenceError{err})
	}
	var err error
	switch d.Trash {
	case trashOff:
		if foreign, err := m.isForeign(ctx, d); foreign || err != nil {
			return verdict{}, err
		}
		err = m.proveWithoutTrash(ctx, d)
	case trashOn:
		return m.proveWithTrash(ctx, d)
	}
	if errors.Is(err, storage.ErrShared) {
		return verdict{}, nil
	}
	return verdict{destroy: true, exact: !d.mayDiffer(), quick: d.Trash != trashOff && !d.Unproven}, err
}

// isForeign reports whether a replica has never arrived, and another program has put a file at its path: one that is older
// than the request, or is neither the right file nor the beginning of the survivor.
func (m *Mover) isForeign(ctx context.Context, d *deletion) (bool, error) {
	if d.NeverArrivedSince == 0 {
		return false, nil
	}
	var kept storage.Stored
	if d.Survivor != nil {
		kept, _, _ = m.find(d.Survivor.PFNs) // nil if it is out of reach
	}
	wrong := checkDescription(d.info, &d.DeletionJob)
	written := d.info.Modified
	if kept != nil || hasChecksum(&d.DeletionJob) { // the content decides on a file from the second of the request
		written = latestOf(written)
	}
	switch {
	case written.UnixMicro() < d.NeverArrivedSince && !written.IsZero():
		wrong = fmt.Errorf("%w: it was there before the request", errOtherContent)
	case kept != nil:
		wrong = m.checkContained(ctx, d.file, kept)
	case wrong == nil && hasChecksum(&d.DeletionJob):
		wrong = m.readWhole(ctx, d.file, strongest(d.DeletionJob))
	}
	if !errors.Is(wrong, errOtherContent) && !errors.Is(wrong, storage.ErrDamaged) {
		return false, wrong
	}
	m.cfg.Logger.Warn("the file is not deleted, because its replica has never arrived", "file", d.Scope+":"+d.Name, "rse", d.RSE, "reason", wrong)
	return true, nil
}

// proveWithTrash destroys a file only if it is unchanged and its survivor is proven. If the survivor turns out missing or
// wrong, the file may be the last good copy: it stays, because the trash would let it expire.
func (m *Mover) proveWithTrash(ctx context.Context, d *deletion) (verdict, error) {
	if s := d.Survivor; s != nil {
		seen, err := m.lookAtSurvivor(ctx, d)
		read := err == nil && seen.modified && (hasChecksum(&d.DeletionJob) || d.isUntouched())
		if read {
			err = m.readSurvivor(ctx, d, hasChecksum(&d.DeletionJob), true)
		}
		switch {
		case errors.Is(err, storage.ErrShared):
			return verdict{}, nil
		case isMissingOrWrong(err):
			return verdict{}, fmt.Errorf("not deleted: the copy at %s is missing or wrong; if it is lost, declare it bad: %w", s.RSE, differenceError{err})
		case err == nil && s.Proven && d.isUntouched() && (read || s.stillHolds(seen)):
			return verdict{destroy: true, exact: true, quick: !read && !seen.remote}, nil
		}
	}
	entry, err := m.addTrash(ctx, trashRequest{Job: d.Job}, d.info)
	if err != nil {
		return verdict{}, err
	}
	if entry.Trash != trashOn {
		return verdict{}, errors.New("not deleted: the trash was turned off during the job")
	}
	return m.toTrash(ctx, entry, d.pfn)
}

// proveWithoutTrash returns nil if a file is unchanged, and either is given up or has a survivor that is proven.
func (m *Mover) proveWithoutTrash(ctx context.Context, d *deletion) error {
	checked := d.Adler32 != "" || d.MD5 != ""
	edited := modifiedSince(d.info, d.UnchangedSince)
	if checked && (edited || !d.mayDiffer() && mayBeModified(d.info, d.UnchangedSince)) {
		err := m.readWhole(ctx, d.file, strongest(d.DeletionJob))
		// The remains of a broken upload may be deleted if they are a prefix of the survivor.
		if edited = err != nil; edited && (d.Survivor == nil || uint64(d.info.Size) >= d.Bytes) {
			return fmt.Errorf("not deleted: the trash is off, and the file was modified after its registration; "+
				"set trash_days, or delete the replica from the catalogue: %w", differenceError{err})
		}
	}
	s := d.Survivor
	if s == nil && edited {
		return errors.New("not deleted: the trash is off, the file was modified after its registration, and the catalogue has no checksum of it")
	}
	if s == nil {
		return nil
	}
	seen, err := m.lookAtSurvivor(ctx, d)
	if err == nil && (!s.stillHolds(seen) || edited) {
		err = m.readSurvivor(ctx, d, checked && !edited && (d.MD5 != "" || !s.Forgeable), seen.modified)
	}
	if err != nil {
		return fmt.Errorf("not deleted: the trash is off, and the copy at %s is not proven: %w", s.RSE, differenceError{err})
	}
	return nil
}

// sharedWith names a replica of another DID that has the file, or one that has it through a symbolic link.
func (m *Mover) sharedWith(ctx context.Context, d *deletion) (string, error) {
	switch {
	case inTrash(d.pfn):
		return "the trash", nil
	case d.SharedWith != "":
		return d.SharedWith, nil
	}
	users, err := m.linkedUsers(ctx, d.links, d.pfn)
	users = slices.DeleteFunc(users, func(u pathUser) bool { return u.Scope == d.Scope && u.Name == d.Name && u.State == "BEING_DELETED" })
	other, failed := m.otherUser(ctx, users, d.Job)
	if err = cmp.Or(err, failed); err != nil || other == nil {
		return "", err
	}
	return other.String(), nil
}
