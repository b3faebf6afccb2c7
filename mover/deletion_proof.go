package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// survivor is the replica that the catalogue holds until a deletion is reported.
type survivor struct {
	client.Source
	// Proven is set if a mover has written or read it, and nothing has put it in doubt since.
	Proven bool `json:"proven"`
	// Forgeable is set if a stranger has supplied it, so that its Adler-32 proves nothing.
	Forgeable      bool  `json:"forgeable"`
	UnchangedSince int64 `json:"unchanged_since"`
}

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

// proveDeletion decides on the file of a replica. A file that is another replica's too stays, and the job is done.
func (m *Mover) proveDeletion(ctx context.Context, d *deletion) (verdict, error) {
	if shared, err := m.isShared(ctx, d); shared || err != nil {
		return verdict{}, err
	}
	if err := checkDescription(d.info, &d.DeletionJob); err != nil && !d.mayDiffer() {
		return verdict{}, fmt.Errorf("not deleted, because it is not the file that the catalogue knows; declare the replica bad "+
			"to give the file up, or delete the replica from the catalogue to keep the file: %w", err)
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
	return verdict{destroy: true, quick: d.Trash != trashOff && !d.Unproven}, err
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
	switch {
	case d.info.Modified.UnixMicro() < d.NeverArrivedSince && !d.info.Modified.IsZero():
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

// proveWithTrash destroys a file only if it is unchanged and its survivor is proven.
func (m *Mover) proveWithTrash(ctx context.Context, d *deletion) (verdict, error) {
	if d.Survivor != nil {
		destroy := d.Survivor.Proven && !d.mayDiffer() && !modifiedSince(d.info, d.UnchangedSince)
		modified, err := m.lookAtSurvivor(ctx, d, destroy)
		if errors.Is(err, storage.ErrShared) {
			return verdict{}, nil
		}
		if destroy && !modified && err == nil {
			return verdict{destroy: true, quick: true}, nil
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
		// What a broken upload has left may go if it is the beginning of the survivor.
		if edited = err != nil; edited && (d.Survivor == nil || uint64(d.info.Size) >= d.Bytes) {
			return fmt.Errorf("not deleted: the trash is off, and the file was modified after its registration; "+
				"set trash_days, or delete the replica from the catalogue: %w", err)
		}
	}
	s := d.Survivor
	if s == nil && edited {
		return errors.New("not deleted: the trash is off, the file was modified after its registration, and the catalogue has no checksum of it")
	}
	if s == nil {
		return nil
	}
	modified, err := m.lookAtSurvivor(ctx, d, false)
	if err == nil && (!s.Proven || modified || edited) {
		err = m.readSurvivor(ctx, d, checked && !edited && (d.MD5 != "" || !s.Forgeable))
	}
	if err != nil {
		return fmt.Errorf("not deleted: the trash is off, and the copy at %s is not proven: %w", s.RSE, err)
	}
	return nil
}

// lookAtSurvivor returns an error if the survivor is missing, has another size, or is the very file that is deleted.
// It returns nil if the mover cannot reach the survivor. If trusted is set, it asks no server for the single file.
func (m *Mover) lookAtSurvivor(ctx context.Context, d *deletion, trusted bool) (modified bool, err error) {
	s := d.Survivor
	if len(s.PFNs) == 0 {
		return false, nil
	}
	if seen := d.survivorInfo; seen != nil && checkDescription(*seen, &d.DeletionJob) == nil {
		return mayBeModified(*seen, s.UnchangedSince), nil
	}
	file, _, err := m.find(s.PFNs)
	if err != nil {
		return false, err
	}
	if err := m.checkPair(ctx, d, file); err != nil || trusted && !storage.InFolder(file) {
		return false, err
	}
	if m.silentSurvivors.has(s.RSE) {
		return false, errSilent
	}
	info, err := m.stat(ctx, file)
	m.noteFile(ctx, &m.silentSurvivors, &client.Job{Scope: d.Scope, Name: d.Name, RSE: s.RSE}, file, err)
	if err != nil {
		return false, m.doubtSurvivor(ctx, d, file, err)
	}
	if err := checkDescription(info, &d.DeletionJob); err != nil {
		return false, m.doubtSurvivor(ctx, d, file, err)
	}
	return mayBeModified(info, s.UnchangedSince), nil
}

// readSurvivor reads the survivor to its end. It compares it with the catalogue's checksum, or else with the file.
func (m *Mover) readSurvivor(ctx context.Context, d *deletion, byChecksum bool) error {
	if len(d.Survivor.PFNs) == 0 {
		return errors.New("this mover cannot read it; let a mover scrub that RSE, or set trash_days")
	}
	file, _, err := m.find(d.Survivor.PFNs)
	if err != nil {
		return err
	}
	if !byChecksum {
		return m.checkContained(ctx, d.file, file)
	}
	return m.doubtSurvivor(ctx, d, file, m.readWhole(ctx, file, strongest(d.DeletionJob)))
}

// doubtSurvivor reports a survivor that is missing or damaged as suspicious, so that no other deletion relies on it. It
// returns what is wrong.
func (m *Mover) doubtSurvivor(ctx context.Context, d *deletion, file storage.Stored, wrong error) error {
	if !errors.Is(wrong, storage.ErrMissing) && !errors.Is(wrong, storage.ErrDamaged) {
		return wrong
	}
	log := m.cfg.Logger.With("file", d.Scope+":"+d.Name, "rse", d.Survivor.RSE)
	log.Warn("the copy that was to survive a deletion is missing or wrong", "error", wrong)
	ctx, cancel := context.WithTimeoutCause(ctx, m.cfg.Stall, errStalled)
	defer cancel()
	if m.await(ctx, func() error { return file.Confirm(ctx, wrong) }, file) != nil { // its storage may be away
		return wrong
	}
	names := []client.DIDName{{Scope: d.Scope, Name: d.Name}}
	if _, err := m.cfg.Client.DeclareSuspiciousAt(ctx, d.Survivor.RSE, names, "a mover found it missing or wrong before it deleted another copy"); err != nil {
		log.Warn("the copy is not reported as suspicious", "error", err)
	}
	return wrong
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
