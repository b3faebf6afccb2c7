package mover

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// longestReading is the time limit for reading a file's last replica to check it before it is deleted. The
	// read continues even after the mover's lease on the deletion job has expired.
	longestReading = 24 * time.Hour
	// intactFor is the time for which a mover remembers that a file's last replica was found intact although it
	// was declared bad. During that time it does not read the replica again.
	intactFor = 24 * time.Hour
	// damagedFor is the time for which a file's last replica, once read and found damaged, may be deleted without
	// reading it again. It exceeds the 10 minutes after which the catalogue offers the deletion job to a mover
	// again.
	damagedFor = 30 * time.Minute
)

// lastCopy is the result of reading a replica that was declared bad and may be the last copy of its file.
type lastCopy struct {
	reading sync.Mutex // held while a job reads the replica
	read    time.Time  // when the last complete read finished, or the zero time
	intact  bool
}

var (
	// errIntact is the error for a last copy that was declared bad, but is intact.
	errIntact = errors.New("not deleted: this is the last copy of a file that was declared bad, but it has the right size and checksum; it is available again")
	// errReading is the error for a last copy that an earlier job is still reading.
	errReading = errors.New("not deleted yet: this is the last copy of a file that was declared bad, and it is still being read to see whether that is true")
)

// checkLastCopy reads the last copy of a file that was declared bad, and returns nil only if the copy is really
// damaged or missing. The declaration may have been a mistake, and nothing could bring the file back. If the copy
// is intact, checkLastCopy makes it available again.
func (del *deleter) checkLastCopy(ctx context.Context, job *deletionJob) (missing bool, err error) {
	known, _ := del.lastCopies.LoadOrStore(job.key(), &lastCopy{})
	last := known.(*lastCopy)
	// An earlier job, whose lease has expired, may still be reading the replica.
	if !last.reading.TryLock() {
		return false, errReading
	}
	defer last.reading.Unlock()
	if age := time.Since(last.read); age > intactFor || !last.intact && age > damagedFor {
		whole, gone, err := del.readLastCopy(ctx, job)
		if err != nil {
			return false, fmt.Errorf("not deleted: this is the last copy of a file that was declared bad, and reading it has not proven that: %w", err)
		}
		if gone {
			return true, nil
		}
		last.read, last.intact = time.Now(), whole
	}
	if !last.intact {
		return false, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, del.cfg.Stall, errStalled)
	defer cancel()
	// End the job first: the catalogue refuses to change the state of a replica that a mover has leased.
	if err := del.cfg.Client.ReportDeletions(ctx, []client.JobReport{{Job: job.Job, Outcome: client.JobFailed, Reason: errIntact.Error()}}); err != nil {
		return false, errors.Join(errIntact, err)
	}
	err = del.cfg.Client.UpdateStates(ctx, job.RSE, []client.NewState{{Scope: job.Scope, Name: job.Name, State: stateAvailable}})
	return false, errors.Join(errIntact, err)
}

// readLastCopy reads the replica that a deletion job would delete, and reports whether it is intact (whole) or
// missing. If both are false and err is nil, the replica is proven to be damaged.
func (del *deleter) readLastCopy(ctx context.Context, job *deletionJob) (whole, missing bool, err error) {
	file, pfn, err := del.findFile(job.PFNs)
	if err != nil {
		return false, false, err
	}
	_, wrong := del.readChecksums(ctx, file, &job.DeletionJob) // with all checksums, because the mover vouches for an intact copy
	switch {
	// The copy may be forged, or the catalogue may be wrong, as if it has an object's ETag for the MD5.
	case errors.Is(wrong, errOnlyAdler32):
		return false, false, fmt.Errorf("its Adler-32 is right, but %s: if the file is intact, correct that checksum with dapple did meta; "+
			"otherwise remove the stored file", describeDifference(wrong))
	case errors.Is(wrong, storage.ErrDamaged):
		return false, false, del.scrubber.proveDamage(ctx, &storedFile{DeletionJob: job.DeletionJob}, file, wrong)
	case errors.Is(wrong, storage.ErrMissing):
		return false, true, errors.Join(del.confirmFinding(ctx, file, wrong), del.markers.confirmMissing(ctx, job.RSE, pfn, job.Path))
	case wrong == nil && !hasChecksum(&job.DeletionJob):
		return false, false, errors.New("the catalogue has no checksum of it")
	}
	return wrong == nil, false, wrong
}
