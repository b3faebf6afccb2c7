package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// A file that looks damaged is declared bad only if three checks rule out a fault of the storage. First, reading
// the file again gives the same wrong content. Second, the storage does not send content for a name that does not
// exist. Third, another file of the RSE reads back intact.

const (
	// waitingProofs is the maximum number of suspect files that may wait for the checks that confirm their damage.
	// Files that do not fit in the queue are found again later.
	waitingProofs = 100
	// provers is the number of suspect files that the mover reads at a time.
	provers = 2
	// knownDamaged is the time for which the mover does not read the only copy of a file again after it has found it
	// damaged.
	knownDamaged = 24 * time.Hour
	// otherFiles is the number of an RSE's files that the mover lists in order to find an intact one, which shows
	// that the storage works before a file is declared damaged. At most otherReads of them are read, the smallest
	// first.
	otherFiles, otherReads = 100, 20
	// longestReason is the maximum length of the reason that the mover gives when it declares a replica bad or
	// suspicious, in characters.
	longestReason = 255
)

// queueSuspect queues the replica of a job's file at an RSE to be checked for damage, after the storage has sent
// wrong content for it, or none. If the queue is full, it does nothing.
func (scr *scrubber) queueSuspect(rse string, job *client.Job) {
	select {
	case scr.suspects <- client.Job{Scope: job.Scope, Name: job.Name, RSE: rse}:
	default:
	}
}

// proveSuspects reads the queued replicas that are suspected of damage, one after the other, to confirm it. It
// runs until the queue is closed.
func (scr *scrubber) proveSuspects(ctx context.Context) {
	for one := range scr.suspects {
		batch := verifiedBatch{rse: one.RSE}
		files, err := scr.listStored(ctx, one.RSE, []client.DIDName{{Scope: one.Scope, Name: one.Name}})
		for i := range files {
			if found := scr.examineFile(ctx, &files[i], &batch); found != nil && ctx.Err() == nil {
				scr.found.countResult(&files[i], found)
				scr.logFinding(&files[i], found)
			}
		}
		if err != nil && ctx.Err() == nil {
			scr.cfg.Logger.Warn("a source looked damaged", "file", one.Scope+":"+one.Name, "rse", one.RSE, "error", err)
		}
	}
}

// errUnproven is the error for a file that looks damaged but is not declared bad, because the fault may lie with
// the storage server and not with the file.
var errUnproven = errors.New("not declared bad")

// examineFile reads a file, and adds it to the batch of verified replicas if it matches the catalogue. Otherwise
// it returns what is wrong, and tells the catalogue: an edited file is marked as changed, a file with proven
// damage is declared bad, and any other wrong or missing file is declared suspicious. So is a file with an I/O error.
func (scr *scrubber) examineFile(ctx context.Context, f *storedFile, batch *verifiedBatch) error {
	if at, known := scr.damagedAt.Load(f.key()); known && time.Since(at.(time.Time)) < knownDamaged {
		return errDeclared
	}
	replica, err := scr.replicas.Find(f.PFNs)
	if err != nil {
		return err
	}
	sums := toReported(sumsOf(&f.DeletionJob))
	switch {
	case hasStrongChecksum(&f.DeletionJob):
		_, err = scr.readChecksums(ctx, replica, &f.DeletionJob)
	case hasChecksum(&f.DeletionJob):
		err = scr.readWhole(ctx, replica, &f.DeletionJob)
	default:
		sums, err = scr.readFirstChecksums(ctx, f, replica)
	}
	switch {
	case err == nil:
		scr.rememberIntact(f)
		batch.addFile(f, sums, false)
		return nil
	case !errors.Is(err, storage.ErrDamaged) && !errors.Is(err, storage.ErrMissing) && !errors.Is(err, syscall.EIO):
		return err
	}
	away := scr.markers.checkStorage(ctx, f.RSE)
	if away != nil && !errors.Is(away, marker.ErrEmpty) {
		return away
	}
	switch claimed, failed := scr.findClaimedRSEs(ctx, f.name()); {
	// Do not declare a replica bad or suspicious if an untrusted account has registered it: its file may never have
	// been correct.
	case failed != nil || claimed[f.RSE]:
		return errors.Join(err, failed)
	case errors.Is(err, syscall.EIO):
		return errors.Join(fmt.Errorf("%w: %w", errUnreadable, err), scr.declareSuspiciousOnce(ctx, f, command.ReasonReadOnce+command.ReasonUnreadable))
	// An emptied folder without a marker may only be unmounted. Report its files once, because repeated reports can
	// make a replica bad.
	case away != nil:
		return errors.Join(err, away, scr.declareSuspiciousOnce(ctx, f, command.ReasonNotFound))
	case errors.Is(err, storage.ErrMissing):
		return errors.Join(err, scr.declareSuspicious(ctx, f, command.ReasonNotFound))
	}
	return scr.judgeMismatch(ctx, f, replica, err)
}

// errUnreadable is the error for a file with an I/O error, on a storage that is not away.
var errUnreadable = errors.New(command.ReasonUnreadable)

// errDeclared is the error for a damaged file that the mover has reported to the catalogue.
var errDeclared = fmt.Errorf("%w, and was declared", storage.ErrDamaged)

// judgeMismatch handles a stored file whose size or checksum differs from the catalogue's. It returns errChanged
// if the file was edited after its registration, errDeclared after it has confirmed the damage and reported it to
// the catalogue, and otherwise errUnproven.
func (scr *scrubber) judgeMismatch(ctx context.Context, f *storedFile, replica storage.Replica, wrong error) error {
	err := scr.confirmFinding(ctx, replica, wrong)
	if err == nil {
		err = scr.checkUnchanged(ctx, f, replica, describeDifference(wrong))
	}
	if err == nil {
		if err = scr.checkDeclarable(ctx, f.RSE); err == nil {
			err = scr.proveDamage(ctx, f, replica, wrong)
		}
		if err != nil {
			err = errors.Join(err, scr.declareSuspicious(ctx, f, command.ReasonReadOnce+describeDifference(wrong)))
		}
	}
	if err == nil { // a person may have edited the file while the mover was confirming the damage
		err = scr.checkUnchanged(ctx, f, replica, describeDifference(wrong))
	}
	if errors.Is(err, errChanged) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w (%w): %w", errUnproven, wrong, err)
	}
	declaration := f.newDeclaration(command.ReasonReadTwice + describeDifference(wrong))
	state, err := scr.cfg.Client.DeclareDamaged(ctx, declaration)
	// The catalogue refuses to declare the replica bad if the RSE belongs to another site's mover, or if too many
	// replicas there were declared bad recently. Declare the replica suspicious instead.
	if errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrBlocked) {
		err = errors.Join(err, scr.declareSuspicious(ctx, f, declaration.Reason))
	}
	if err != nil {
		return fmt.Errorf("%w (%w): %w", errUnproven, wrong, err)
	}
	if state == stateSuspicious {
		scr.damagedAt.Store(f.key(), time.Now())
	}
	scr.declared.Add(1)
	scr.cfg.Logger.Warn("damaged replica", "file", f.Scope+":"+f.Name, "rse", f.RSE, "declared", state, "error", wrong)
	return errDeclared
}

// declareSuspicious reports a replica as suspicious, so that no deletion relies on it. A replica that has been replaced or deleted
// since it was listed is left alone.
func (scr *scrubber) declareSuspicious(ctx context.Context, f *storedFile, reason string) error {
	now, err := scr.listStored(ctx, f.RSE, []client.DIDName{f.name()})
	if err != nil || len(now) == 0 || now[0].version != f.version {
		return err
	}
	_, err = scr.cfg.Client.DeclareSuspiciousAt(ctx, f.RSE, []client.DIDName{f.name()}, f.newDeclaration(reason).Reason)
	return err
}

// declareSuspiciousOnce is declareSuspicious, unless the latest open report about the replica has the same reason.
func (scr *scrubber) declareSuspiciousOnce(ctx context.Context, f *storedFile, reason string) error {
	reason = f.newDeclaration(reason).Reason
	known, _ := client.Collect(scr.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "S", RSE: f.RSE, File: f.name(), Open: true, Details: true}))
	if last := len(known) - 1; last >= 0 && known[last].Verdict != "" && known[last].Reason != nil && isSameFinding(*known[last].Reason, reason) {
		return nil
	}
	return scr.declareSuspicious(ctx, f, reason)
}

// isSameFinding reports whether two reasons are equal, or both say that the file cannot be read.
func isSameFinding(a, b string) bool {
	return a == b || command.IsUnreadable(a) && command.IsUnreadable(b)
}

// describeDifference says how a file differs from the catalogue.
func describeDifference(wrong error) string {
	return strings.TrimPrefix(strings.TrimPrefix(wrong.Error(), storage.ErrDamaged.Error()+": "), errCorrupt.Error()+": ")
}

// logFinding logs the problem that the check of a stored file has found. It skips damage that was reported to the
// catalogue, which is already logged.
func (scr *scrubber) logFinding(f *storedFile, found error) {
	log := scr.cfg.Logger.With("file", f.Scope+":"+f.Name, "rse", f.RSE, "error", found)
	switch {
	case found == nil, errors.Is(found, errDeclared):
	case errors.Is(found, errChanged):
		log.Warn("changed replica")
	case errors.Is(found, storage.ErrMissing):
		log.Warn("missing replica")
	case errors.Is(found, storage.ErrDamaged):
		log.Warn("a replica looks damaged")
	default:
		log.Warn("a file cannot be checked")
	}
}

// stateSuspicious is the state that the catalogue gives a replica that a mover reports as damaged, if it is the
// file's only readable replica.
const stateSuspicious = "SUSPICIOUS"

// proveDamage reads a file again. It returns nil only if the file shows the same damage, and the storage returns
// another file intact.
func (scr *scrubber) proveDamage(ctx context.Context, f *storedFile, replica storage.Replica, shown error) error {
	_, again := scr.readChecksums(ctx, replica, &f.DeletionJob)
	if again == nil || again.Error() != shown.Error() {
		return fmt.Errorf("the storage sent something else the second time: %w", cmp.Or(again, errors.New("the right file")))
	}
	if err := scr.confirmFinding(ctx, replica, shown); err != nil {
		return err
	}
	if errors.Is(shown, errOnlyAdler32) {
		if err := scr.confirmChecksum(ctx, f); err != nil {
			return err
		}
	}
	return scr.findIntactFile(ctx, f)
}

// confirmChecksum returns nil if another copy has the catalogue's MD5 or SHA-256, which f lacks although its Adler-32 is
// right. Otherwise the catalogue may be wrong, as if it has an object's ETag for the MD5.
func (scr *scrubber) confirmChecksum(ctx context.Context, f *storedFile) error {
	others, err := scr.listVouchedCopies(ctx, f)
	if err != nil {
		return err
	}
	for i := range others {
		if _, right := scr.readOtherCopy(ctx, &others[i]); right {
			return nil
		}
	}
	return errors.New("its Adler-32 is right, and no other copy shows that the catalogue's stronger checksum is; if that is wrong, correct it with dapple did meta")
}

// rememberIntact keeps the smallest intact file of each RSE, so that findIntactFile has little to read.
func (scr *scrubber) rememberIntact(f *storedFile) {
	if f.Bytes == 0 || !hasChecksum(&f.DeletionJob) {
		return
	}
	if known, found := scr.intactFiles.Load(f.RSE); !found || f.Bytes < known.(*storedFile).Bytes {
		scr.intactFiles.Store(f.RSE, f)
	}
}

// findIntactFile tests whether a storage works, before a suspect file (the parameter but) is declared damaged. It
// returns nil if another file of the same RSE reads back intact, or if the RSE has no other file. An error means
// that the storage itself may be broken.
func (scr *scrubber) findIntactFile(ctx context.Context, but *storedFile) error {
	if known, found := scr.intactFiles.Load(but.RSE); found {
		if f := known.(*storedFile); f.key() != but.key() && scr.isIntact(ctx, f) {
			return nil
		}
		scr.intactFiles.Delete(but.RSE)
	}
	files, _, err := scr.listPage(ctx, but.RSE, "", otherFiles)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(f storedFile) bool { return f.Bytes == 0 || f.key() == but.key() || !hasChecksum(&f.DeletionJob) })
	slices.SortStableFunc(files, func(a, b storedFile) int { return cmp.Compare(a.Bytes, b.Bytes) })
	files = files[:min(len(files), otherReads)]
	for i := range files {
		if scr.isIntact(ctx, &files[i]) {
			scr.rememberIntact(&files[i])
			return nil
		}
	}
	if len(files) > 0 {
		return fmt.Errorf("none of %d other files at %s can be read and is as it should be: find out what is wrong with the storage", len(files), but.RSE)
	}
	return nil
}

func (scr *scrubber) isIntact(ctx context.Context, f *storedFile) bool {
	replica, err := scr.replicas.Find(f.PFNs)
	return err == nil && scr.readWhole(ctx, replica, &f.DeletionJob) == nil
}
