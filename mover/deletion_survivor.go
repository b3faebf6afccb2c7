package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// proofLife is the time for which a proof stays valid without a checksum from the storage. Rot keeps the size
// and the time of a file.
const proofLife = 30 * 24 * time.Hour

// survivor is the replica that the catalogue holds until a deletion is reported.
type survivor struct {
	client.Source
	// Proven is set if a mover has written or read it, and nothing has put it in doubt since.
	Proven bool `json:"proven"`
	// Forgeable is set if a stranger has supplied it, so that its Adler-32 proves nothing.
	Forgeable bool `json:"forgeable"`
	// UnchangedSince is the time at which the survivor was last written or verified, in microseconds.
	UnchangedSince int64 `json:"unchanged_since"`
}

// sighting holds a storage's information about a survivor that has the right size. The zero value is one that
// is out of reach.
type sighting struct {
	// modified is set if the survivor may have been modified since its proof.
	modified bool
	// summed is set if the storage has told a checksum that the catalogue knows too.
	summed bool
	// remote is set if a server was asked.
	remote bool
}

// stillHolds reports whether the survivor is proven without being read again.
func (s *survivor) stillHolds(seen sighting) bool {
	return s.Proven && !seen.modified && (seen.summed || time.Since(time.UnixMicro(s.UnchangedSince)) <= proofLife)
}

// isMissingOrWrong reports whether an error is about a file itself, and not about the way to it.
func isMissingOrWrong(err error) bool {
	return errors.Is(err, storage.ErrMissing) || errors.Is(err, storage.ErrDamaged)
}

// lookAtSurvivor returns an error if the survivor is missing, has another size or checksum, or is the very file that is
// deleted. It returns nil if the mover has no way to the survivor.
func (m *Mover) lookAtSurvivor(ctx context.Context, d *deletion) (sighting, error) {
	s := d.Survivor
	if len(s.PFNs) == 0 {
		return sighting{}, nil
	}
	if seen := d.survivorInfo; seen != nil && checkDescription(*seen, &d.DeletionJob) == nil {
		return sighting{modified: mayBeModified(*seen, s.UnchangedSince)}, nil
	}
	file, _, err := m.find(s.PFNs)
	if err != nil {
		return sighting{}, err
	}
	if err := m.checkPair(ctx, d, file); err != nil {
		return sighting{}, err
	}
	if m.silentSurvivors.has(s.RSE) {
		return sighting{}, errSilent
	}
	info, err := m.stat(ctx, file)
	m.noteFile(ctx, &m.silentSurvivors, &client.Job{Scope: d.Scope, Name: d.Name, RSE: s.RSE}, file, err)
	if err == nil {
		err = checkDescription(info, &d.DeletionJob)
	}
	if err != nil {
		return sighting{}, m.doubtSurvivor(ctx, d, file, err)
	}
	return sighting{
		modified: mayBeModified(info, s.UnchangedSince),
		summed:   info.Adler32 != "" && d.Adler32 != "" || info.MD5 != "" && d.MD5 != "",
		remote:   !storage.InFolder(file),
	}, nil
}

// readSurvivor reads the survivor to its end. It compares it with the catalogue's checksum, or else with the file.
// If these two differ, the survivor is the wrong one if only it was modified.
func (m *Mover) readSurvivor(ctx context.Context, d *deletion, byChecksum, modified bool) error {
	if len(d.Survivor.PFNs) == 0 {
		return errors.New("this mover cannot read it; let a mover scrub that RSE, or set trash_days")
	}
	file, _, err := m.find(d.Survivor.PFNs)
	if err != nil {
		return err
	}
	if byChecksum {
		return m.doubtSurvivor(ctx, d, file, m.readWhole(ctx, file, strongest(d.DeletionJob)))
	}
	err = m.checkContained(ctx, d.file, file)
	if errors.Is(err, errOtherContent) && modified && d.isUntouched() {
		return m.doubtSurvivor(ctx, d, file, fmt.Errorf("%w: it differs from the copy at %s", storage.ErrDamaged, d.RSE))
	}
	return err
}

// doubtSurvivor reports a survivor that is missing or wrong as changed or suspicious, so that no other deletion relies
// on it. It returns what is wrong.
func (m *Mover) doubtSurvivor(ctx context.Context, d *deletion, file storage.Stored, wrong error) error {
	if !isMissingOrWrong(wrong) {
		return wrong
	}
	log := m.cfg.Logger.With("file", d.Scope+":"+d.Name, "rse", d.Survivor.RSE)
	log.Warn("the copy that was to survive a deletion is missing or wrong", "error", differenceError{wrong})
	ctx, cancel := context.WithTimeoutCause(ctx, m.cfg.Stall, errStalled)
	defer cancel()
	if m.await(ctx, func() error { return file.Confirm(ctx, wrong) }, file) != nil { // its storage may be away
		return wrong
	}
	names := []client.DIDName{{Scope: d.Scope, Name: d.Name}}
	if errors.Is(wrong, storage.ErrDamaged) && m.markChanged(ctx, d.Survivor.RSE, names, file, wrong) {
		return wrong
	}
	if _, err := m.cfg.Client.DeclareSuspiciousAt(ctx, d.Survivor.RSE, names, "a mover found it missing or wrong before it deleted another copy"); err != nil {
		log.Warn("the copy is not reported as suspicious", "error", err)
	}
	return wrong
}

// markChanged reports whether the catalogue has recorded a wrong file as changed.
func (m *Mover) markChanged(ctx context.Context, rse string, names []client.DIDName, file storage.Stored, wrong error) bool {
	listed, err := m.stored(ctx, rse, names)
	if err != nil || len(listed) == 0 {
		return false
	}
	info, err := m.describe(ctx, file)
	if err != nil || info.Modified.UnixMicro() <= 0 {
		return false
	}
	changed, err := m.reportModified(ctx, &listed[0], info, difference(wrong))
	return changed && err == nil
}
