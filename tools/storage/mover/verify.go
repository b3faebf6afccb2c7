package mover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// Result is the outcome of Verify for one copy.
type Result string

// The results of Verify.
const (
	Right      Result = "right"
	Damaged    Result = "damaged"
	Changed    Result = "changed"
	Missing    Result = "missing"
	Unreadable Result = "unreadable"
	// Away means that the copy's storage lacks its marker file, as an unmounted disk does, or that its server is down.
	Away Result = "away"
)

// Verification holds the arguments of Mover.Verify: the files whose copies to check, and the callbacks that handle
// the results.
type Verification struct {
	// Files are the files to verify, as a replica listing returns them. The listing must include each replica's
	// version number, which is used for conditional writes to the catalogue. Verify reads the copy at each RSE that
	// is listed for a file.
	Files iter.Seq2[client.Replicas, error]
	// Records reports whether the results at an RSE are to be recorded in the catalogue.
	Records func(rse string) bool
	// RecordsFaults, if set, reports whether damaged, changed and missing copies at an RSE are to be recorded in
	// the catalogue even though its intact copies are not (Records returns false).
	RecordsFaults func(rse string) bool
	// Found gets the result of each copy, and the cause unless it is Right. Several goroutines call it.
	Found func(file client.DIDName, rse string, result Result, cause error)
}

// Verify reads copies, and compares their size and all known checksums. It writes nothing to a storage, and declares no
// replica bad. It returns how many copies the catalogue has recorded as verified. Call it instead of Run.
func (m *Mover) Verify(ctx context.Context, v Verification) (recorded int64, err error) {
	defer m.replicas.Close()
	if err := apicheck.RequireLevel(ctx, m.cfg.Client); err != nil {
		return 0, err
	}

	usable, err := m.cfg.UsablePFNs(ctx)
	if err != nil {
		return 0, err
	}
	if _, err := m.markers.loadStorages(ctx); err != nil {
		return 0, err
	}
	group, ctx := errgroup.WithContext(ctx)
	m.limitStopTime(ctx)
	var count atomic.Int64
	copies := make(chan storedFile)
	for range m.cfg.Parallel {
		group.Go(func() error { return m.scrubber.newVerifier(v, &count).verifyAll(ctx, copies) })
	}
	group.Go(func() error {
		defer close(copies)
		for file, err := range v.Files {
			if err != nil {
				return err
			}
			for _, rse := range slices.Sorted(maps.Keys(file.RSEs)) {
				select {
				case copies <- storedAt(&file, rse, usable):
				case <-ctx.Done():
					return ctx.Err()
				}
			}
		}
		return nil
	})
	err = group.Wait()
	return count.Load(), err
}

// verifier reads stored copies one at a time for Mover.Verify, and compares them with the catalogue's sizes and
// checksums.
type verifier struct {
	*scrubber
	Verification
	batches  map[string]*verifiedBatch
	recorded *atomic.Int64
}

// newVerifier returns a verifier that adds to recorded how many copies the catalogue has recorded as verified.
func (scr *scrubber) newVerifier(v Verification, recorded *atomic.Int64) *verifier {
	return &verifier{scr, v, map[string]*verifiedBatch{}, recorded}
}

func (v *verifier) verifyAll(ctx context.Context, copies <-chan storedFile) error {
	for f := range copies {
		if err := v.reportBatches(ctx, f.Bytes > largeFile); err != nil {
			return err
		}
		result, cause := v.verifyCopy(ctx, &f)
		if ctx.Err() != nil {
			break
		}
		// Check that the replica is still available: a mover may have deleted or replaced it since it was
		// listed.
		if result == Missing || result == Damaged {
			if now, err := v.listStored(ctx, f.RSE, []client.DIDName{f.name()}); err == nil && len(now) == 0 {
				continue
			}
		}
		if errors.Is(cause, marker.ErrAway) {
			result = Away
		}
		v.Found(f.name(), f.RSE, result, cause)
	}
	return errors.Join(v.reportBatches(ctx, true), ctx.Err())
}

// reportBatches reports to the catalogue the batches of verified replicas that are due, or all batches if all is
// set.
func (v *verifier) reportBatches(ctx context.Context, all bool) error {
	for _, batch := range v.batches {
		if all || batch.isDue() {
			n, err := v.reportVerified(ctx, batch)
			if err != nil && !errors.Is(err, errNotRecorded) {
				return err
			}
			v.recorded.Add(int64(n))
		}
	}
	return nil
}

func (v *verifier) verifyCopy(ctx context.Context, f *storedFile) (Result, error) {
	if len(f.PFNs) == 0 {
		return Unreadable, errors.New("it has no address that this command may use: see the protocols of the RSE, --storage-hosts, and the keys for S3")
	}
	replica, err := v.replicas.Find(f.PFNs)
	if err != nil {
		return Unreadable, err
	}
	if v.silentReads.isSilent(f.RSE) {
		return Unreadable, errors.New("the storage did not answer for an earlier file")
	}
	// Check the marker file, whose absence shows that a storage is unmounted or replaced. Do that only on servers:
	// the caller of Verify has already checked the local folders.
	if s := v.markers.findStorage(f.RSE); s != nil && s.Marker != "" && !storage.InFolder(replica) {
		if s.surveyed.Do(func() { s.cause = v.markers.surveyStorage(ctx, s, v.Records(f.RSE)) }); errors.Is(s.cause, marker.ErrAway) {
			return Unreadable, s.cause
		}
	}
	sums, err := v.readCopy(ctx, f, replica)
	v.silentReads.noteResult(ctx, f.RSE, err)
	switch {
	case err == nil:
		if v.Records(f.RSE) {
			if v.batches[f.RSE] == nil {
				v.batches[f.RSE] = &verifiedBatch{rse: f.RSE}
			}
			v.batches[f.RSE].addFile(f, sums, false)
		}
		return Right, nil
	case errors.Is(err, errChanged):
		return Changed, err
	case errors.Is(err, errDisputed):
		v.reportFinding(ctx, f, "its replicas differ")
		return Damaged, err
	case errors.Is(err, storage.ErrMissing), errors.Is(err, storage.ErrDamaged):
		return v.explainMismatch(ctx, f, replica, err)
	// Report a local file that cannot be read, unless the cause is only this user's lack of permission.
	case storage.InFolder(replica) && !errors.Is(err, fs.ErrPermission):
		v.reportFinding(ctx, f, command.ReasonUnreadable)
	}
	return Unreadable, err
}

func (v *verifier) readCopy(ctx context.Context, f *storedFile, replica storage.Replica) (checksum.Sums, error) {
	if storage.InFolder(replica) { // stat a local file first: it may be a named pipe, and reading that would block
		if _, err := v.describeFile(ctx, replica); err != nil {
			return checksum.Sums{}, err
		}
	}
	if !hasChecksum(&f.DeletionJob) && v.Records(f.RSE) {
		return v.readFirstChecksums(ctx, f, replica)
	}
	return v.readChecksums(ctx, replica, &f.DeletionJob)
}

// explainMismatch returns the Result for a copy that is missing or differs from the catalogue, and distinguishes
// an edit from damage. It reports a damaged or missing copy as suspicious, so that no deletion relies on it.
func (v *verifier) explainMismatch(ctx context.Context, f *storedFile, replica storage.Replica, wrong error) (Result, error) {
	if s := v.markers.findStorage(f.RSE); s != nil && s.Marker != "" {
		// Check the marker file that identifies the storage. If the disk was unmounted during the run, the copy is
		// only unreadable, and not missing or damaged.
		if _, err := v.markers.checkMarker(ctx, s, ""); err != nil {
			return Unreadable, err
		}
	}
	result, how := Missing, "the storage has no such file"
	if errors.Is(wrong, storage.ErrDamaged) {
		result, how = Damaged, describeDifference(wrong)
		if unconfirmed := v.confirmFinding(ctx, replica, wrong); unconfirmed != nil {
			return Unreadable, unconfirmed
		}
		if v.isChanged(ctx, f, replica, how) {
			return Changed, fmt.Errorf("it was modified after its registration, and %s", how)
		}
	}
	// Declare the replica suspicious even if the file's whole folder is missing. Otherwise its dataset would still
	// be shown as complete.
	v.reportFinding(ctx, f, how)
	return result, errors.New(how)
}

func (v *verifier) recordsFaultsAt(rse string) bool {
	return v.Records(rse) || v.RecordsFaults != nil && v.RecordsFaults(rse)
}

// reportFinding declares a replica suspicious, unless the catalogue has the same finding already. It ignores a
// failure, because the user gets the finding in any case.
func (v *verifier) reportFinding(ctx context.Context, f *storedFile, how string) {
	if v.recordsFaultsAt(f.RSE) {
		_ = v.declareSuspiciousOnce(ctx, f, command.ReasonVerify+how)
	}
}

func (v *verifier) isChanged(ctx context.Context, f *storedFile, replica storage.Replica, how string) bool {
	if v.recordsFaultsAt(f.RSE) {
		return errors.Is(v.checkUnchanged(ctx, f, replica, how), errChanged)
	}
	info, err := v.describeFile(ctx, replica)
	if err != nil {
		return false
	}
	changed, _ := v.seemsChanged(ctx, f, info)
	return changed
}
