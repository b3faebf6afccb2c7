package mover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
)

// deletion is the file of a deletion job.
type deletion struct {
	*deletionJob
	file storage.Stored
	pfn  string
	info storage.Info
}

// mayDiffer reports whether the catalogue does not expect the right content.
func (d *deletion) mayDiffer() bool { return d.Unproven || d.Lost }

// fate is what a deletion does with a stored file.
type fate int

const (
	// spared is a file that is not this replica's alone. It stays, and the job is done.
	spared fate = iota
	trashed
	purged
)

// deleteFile moves the file of a replica to the trash, or purges it if that is due already.
func (m *Mover) deleteFile(ctx context.Context, job *deletionJob) error {
	file, pfn, err := m.find(job.PFNs)
	if err != nil {
		return err
	}
	d := &deletion{deletionJob: job, file: file, pfn: pfn}
	d.info, err = m.stat(ctx, file)
	switch {
	case errors.Is(err, storage.ErrMissing) && d.mayDiffer(): // such a replica may never have had a file or a folder
		err = m.checkStorage(ctx, d.RSE)
	case errors.Is(err, storage.ErrMissing):
		err = m.confirmMissing(ctx, d.RSE, pfn, d.Path)
	case errors.Is(err, storage.ErrShared):
		m.warnSpared(d, err)
		err = nil
	case isBrokenLink(pfn, err):
		err = m.deleteLink(ctx, d)
	case err == nil:
		chosen, refusal := m.chooseFate(ctx, d)
		if refusal != nil { // it may be about another storage
			m.silentDeletions.Delete(job.RSE)
			return refusal
		}
		err = m.dispose(ctx, d, chosen)
	}
	m.noteFile(ctx, &m.silentDeletions, &job.Job, file, err)
	return err
}

func (m *Mover) warnSpared(d *deletion, reason error) {
	m.cfg.Logger.Warn("the replica is deleted from the catalogue, and the stored file stays", "file", d.Scope+":"+d.Name, "rse", d.RSE, "reason", reason)
}

// chooseFate checks that the stored file is the replica's own. After an error, the file must not be touched.
func (m *Mover) chooseFate(ctx context.Context, d *deletion) (fate, error) {
	if shared, err := m.isShared(ctx, d); shared || err != nil {
		return spared, err
	}
	if err := m.checkKnown(ctx, d); err != nil {
		return spared, fmt.Errorf("not deleted, because it is not the file that the catalogue knows; declare the replica bad "+
			"to give the file up, or delete the replica from the catalogue to keep the file: %w", differenceError{err})
	}
	var doubt error
	switch apart := m.checkSurvivorApart(ctx, d); {
	case errors.Is(apart, storage.ErrShared):
		m.warnSpared(d, apart)
		return spared, nil
	case !d.isPurgeDue():
		return trashed, nil
	case !d.hasTrash():
		return purged, nil
	case apart != nil:
		doubt = fmt.Errorf("it may be the file of %s too: %w", d.Survivor.RSE, apart)
	case d.NeverArrivedSince != 0:
		if doubt = m.checkLeftover(ctx, d); errors.Is(doubt, errOtherContent) || errors.Is(doubt, storage.ErrDamaged) {
			m.warnSpared(d, fmt.Errorf("the replica has never arrived: %w", doubt))
			return spared, nil
		}
	default:
		doubt = m.checkUnedited(ctx, d)
	}
	switch {
	case doubt == nil:
		return purged, nil
	case d.Trash == trashOn:
		return trashed, nil
	}
	return spared, fmt.Errorf("not deleted, because the trash is off; set trash_days, or delete the replica from the catalogue: %w", doubt)
}

func (m *Mover) dispose(ctx context.Context, d *deletion, chosen fate) error {
	switch chosen {
	case spared:
		return nil
	case purged:
		if !d.mayDiffer() { // behind a redirector, a twin that differs stays
			ctx = storage.OnlyLike(ctx, d.info)
		}
		return m.purge(ctx, d.file)
	default:
		entry, err := m.addTrash(ctx, trashRequest{Job: d.Job}, d.info)
		if err != nil {
			return err
		}
		if entry.ID == 0 {
			return errors.New("not deleted yet: the trash is off, and the file had no other good copy when the job began")
		}
		return m.trashFile(ctx, entry, d.file, d.pfn, d.info)
	}
}

// checkKnown returns an error if the file should have the catalogue's size and checksum, and does not.
func (m *Mover) checkKnown(ctx context.Context, d *deletion) error {
	err := checkDescription(d.info, &d.DeletionJob)
	switch {
	case err == nil, d.mayDiffer():
		return nil
	case !d.hasTrash() && m.isDeclaredBad(ctx, d.Job): // the jobs of such a cluster do not say so
		d.Unproven = true
		return nil
	case uint64(d.info.Size) == d.Bytes: // the storage's checksum may be none, like some ETags
		_, err = m.readChecksums(ctx, d.file, &d.DeletionJob)
	}
	return err
}

// isDeclaredBad returns false if the catalogue does not answer.
func (m *Mover) isDeclaredBad(ctx context.Context, job client.Job) bool {
	file := client.DIDName{Scope: job.Scope, Name: job.Name}
	for bad, err := range m.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "B", RSE: job.RSE, File: file}) {
		if err == nil && bad.Scope == job.Scope && bad.Name == job.Name {
			return true
		}
	}
	return false
}

// checkUnedited returns an error if a person or program may have written other content to the file since it arrived.
func (m *Mover) checkUnedited(ctx context.Context, d *deletion) error {
	if !modifiedSince(d.info, d.UnchangedSince) {
		return nil
	}
	if err := m.checkRightOrPart(ctx, d, errors.New("the catalogue has no checksum of it")); err != nil {
		return fmt.Errorf("the file was modified after its registration: %w", differenceError{err})
	}
	return nil
}

// checkLeftover returns nil if the file of a replica that has never arrived is a leftover of that transfer.
func (m *Mover) checkLeftover(ctx context.Context, d *deletion) error {
	written := d.info.Modified
	if d.Survivor != nil && len(d.Survivor.PFNs) > 0 || hasChecksum(&d.DeletionJob) {
		written = latestOf(written) // the content decides on a file from the second of the request
	}
	if written.UnixMicro() < d.NeverArrivedSince && !written.IsZero() {
		return fmt.Errorf("%w: it was there before the request", errOtherContent)
	}
	return m.checkRightOrPart(ctx, d, checkDescription(d.info, &d.DeletionJob))
}

// checkRightOrPart reads the file, and returns nil if it has the registered content or its beginning. If there is
// nothing to compare it with, the result is unknown.
func (m *Mover) checkRightOrPart(ctx context.Context, d *deletion, unknown error) error {
	var other storage.Stored
	if d.Survivor != nil {
		other, _, _ = m.find(d.Survivor.PFNs) // nil if it is out of reach
	}
	err := unknown
	if other != nil {
		err = m.checkContained(ctx, d.file, other)
	} else if hasChecksum(&d.DeletionJob) {
		_, err = m.readChecksums(ctx, d.file, &d.DeletionJob)
	}
	if err != nil {
		return err
	}
	return m.checkSame(ctx, d.file, d.info)
}

// isBrokenLink reports whether a look at a file has failed because it is a symbolic link to nothing.
func isBrokenLink(pfn string, failure error) bool {
	var answered *fs.PathError // so the disk does not hang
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

// deleteLink deletes a broken link, unless another replica has the same path. No content is lost with it.
func (m *Mover) deleteLink(ctx context.Context, d *deletion) error {
	if shared, err := m.sharedWith(ctx, d); shared != "" || err != nil {
		return err
	}
	return m.purge(ctx, d.file)
}
