package mover

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// longestReading is the time limit for reading a last copy, even after the lease has ended.
	longestReading = 24 * time.Hour
	// wholeFor is the time for which an intact copy is not read again.
	wholeFor = 24 * time.Hour
	// damagedFor is the time during which a damaged copy may be deleted without reading it again. The
	// catalogue repeats the lease after 10 minutes.
	damagedFor = 30 * time.Minute
)

// lastCopy says what the last copy of a file that was declared bad was like when it was read.
type lastCopy struct {
	reading sync.Mutex // held while it is read
	read    time.Time  // to its end; the zero time before that
	whole   bool
}

var (
	// errWhole keeps the last copy of a file from being deleted.
	errWhole = errors.New("not deleted: this is the last copy of a file that was declared bad, but it has the right size and checksum; it is available again")
	// errReading keeps it until it has been read.
	errReading = errors.New("not deleted yet: this is the last copy of a file that was declared bad, and it is still being read to see whether that is true")
)

// checkLost reads the last copy of a file that was declared bad. It returns no error only if the copy is damaged or
// missing: the declaration may have been a mistake, and nothing could bring the file back. A whole copy becomes
// available again.
func (m *Mover) checkLost(ctx context.Context, job *deletionJob) (missing bool, err error) {
	known, _ := m.lastCopies.LoadOrStore(job.key(), &lastCopy{})
	last := known.(*lastCopy)
	if !last.reading.TryLock() { // for a lease that has ended
		return false, errReading
	}
	defer last.reading.Unlock()
	if age := time.Since(last.read); age > wholeFor || !last.whole && age > damagedFor {
		whole, gone, err := m.readLast(ctx, job)
		if err != nil {
			return false, fmt.Errorf("not deleted: this is the last copy of a file that was declared bad, and reading it has not proven that: %w", err)
		}
		if gone {
			return true, nil
		}
		last.read, last.whole = time.Now(), whole
	}
	if !last.whole {
		return false, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, m.cfg.Stall, errStalled)
	defer cancel()
	// The catalogue changes no replica that a mover has.
	if err := m.cfg.Client.ReportDeletions(ctx, []client.JobReport{{Job: job.Job, Outcome: client.JobFailed, Reason: errWhole.Error()}}); err != nil {
		return false, errors.Join(errWhole, err)
	}
	err = m.cfg.Client.UpdateStates(ctx, job.RSE, []client.NewState{{Scope: job.Scope, Name: job.Name, State: stateAvailable}})
	return false, errors.Join(errWhole, err)
}

// readLast reports whether a copy is whole or missing. If it is neither, it is proven to be damaged.
func (m *Mover) readLast(ctx context.Context, job *deletionJob) (whole, missing bool, err error) {
	file, pfn, err := m.find(job.PFNs)
	if err != nil {
		return false, false, err
	}
	wrong := m.readWhole(ctx, file, &job.DeletionJob)
	switch {
	case errors.Is(wrong, storage.ErrDamaged):
		return false, false, m.prove(ctx, &storedFile{DeletionJob: job.DeletionJob}, file, wrong)
	case errors.Is(wrong, storage.ErrMissing):
		return false, true, errors.Join(m.confirm(ctx, file, wrong), m.confirmMissing(ctx, job.RSE, pfn, job.Path))
	case wrong == nil && job.Adler32 == "" && job.MD5 == "":
		return false, false, errors.New("the catalogue has no checksum of it")
	}
	return wrong == nil, false, wrong
}
