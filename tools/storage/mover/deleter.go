package mover

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// deleter deletes replicas and quarantined files, and moves files into and out of the trash. No other type removes
// a stored file. It is safe for concurrent use.
type deleter struct {
	*worker
	// scrubber reads a file's last copy before it is deleted as bad, to confirm that it really is damaged.
	scrubber *scrubber
	// lastCopies caches the results of reading a file's last copy to confirm that it is damaged before it is
	// deleted. It maps deletionJob.key to *lastCopy.
	lastCopies sync.Map
	// silentDeletions tracks the storages at which a deletion got no response. silentPairs tracks the pairs of RSEs
	// that gave no response when the mover probed whether both store their files in the same place.
	silentDeletions, silentPairs silences
	// silentLooks tracks the storages that gave no response when the mover looked for a remaining copy there.
	silentLooks silences
	// apartPairs has, for each pair of RSE names, the time at which a probe showed that the two do not share a
	// storage.
	apartPairs sync.Map
	// resolving maps each local RSE folder whose symbolic links are still being resolved to the time at which that
	// began. A folder that takes too long, as on a hanging disk, is skipped instead of queried again.
	resolving sync.Map
	// halfMoved maps a PFN to the time at which its move to the trash stopped halfway: the storage copied the file,
	// but refused to delete the original. The mover waits a day before it tries that move again.
	halfMoved sync.Map
	// unconfirmed holds the moves to the trash that the mover has yet to confirm to the catalogue. It maps a
	// deletion job (client.Job) to its trashReport until the job is reported.
	unconfirmed sync.Map
	// extraLease is the time.Duration added to new leases of deletion jobs after a job has outlasted its lease, as
	// can happen when a large file is moved to the trash by copying.
	extraLease atomic.Int64
	// mayBeDue is set once the mover has added a trash entry at an RSE that keeps last copies, which may be due at once,
	// or has verified a copy that an entry waits for.
	mayBeDue atomic.Bool
	// For progress reports, these count the files that were deleted, moved to the trash, restored from it and
	// purged from it. abandoned counts the restores and the deletions of quarantined files that were given up.
	deleted, trashed, restored, purged, abandoned atomic.Int64
}

// stateAvailable is the one-letter code of the replica state AVAILABLE in API requests.
const stateAvailable = "A"

// deletionJob is a replica to delete.
type deletionJob struct {
	client.DeletionJob
	// Lost is set if the catalogue has given up the file because its last copies were declared bad.
	Lost bool `json:"lost"`
	// Others are the other replicas of the file. Unproven is set if the replica to delete was UNAVAILABLE. Its
	// transfer may then have failed because its path leads to the same stored file as one of Others.
	Others   []client.Source `json:"others"`
	Unproven bool            `json:"unproven"`

	// Trash says whether deleted files go to the trash: trashOn or trashOff.
	Trash string `json:"trash"`
	// Purge says whether the file may be destroyed at once, without going to the trash. Path is the file's path
	// below the prefix of the RSE.
	Purge *bool  `json:"purge"`
	Path  string `json:"path"`
	// Survivor is another replica of the file, which the catalogue protects from deletion until this job is
	// reported.
	Survivor *client.Source `json:"survivor"`
	// Remaining has the copies at which the mover looks before it destroys the file.
	Remaining *remaining `json:"remaining"`
	// SharedWith, if set, names a replica of another DID that uses the same physical file as the replica to delete.
	SharedWith string `json:"shared_with"`
	// UnchangedSince is the log time after which nothing should have modified the file. NeverArrivedSince is
	// the time at which the replica was requested, if it has never been available. Both are in microseconds.
	UnchangedSince    int64 `json:"unchanged_since"`
	NeverArrivedSince int64 `json:"never_arrived_since"`
	links             *links
}

// errUnderWay is the error for a deletion that the mover abandoned while the storage may still carry it out. The
// job is not reported, so the catalogue allows no new copy at that path until the lease ends.
var errUnderWay = errors.New("the storage may still carry out the request")

func (j *deletionJob) key() string { return contentKey(&j.DeletionJob) }

// isPurgeDue reports whether the file may be deleted permanently at once, instead of being moved to the trash.
func (j *deletionJob) isPurgeDue() bool { return j.Purge != nil && *j.Purge }

// checkFields returns an error unless the job says what must happen to the file.
func (j *deletionJob) checkFields() error {
	switch {
	case !isTrashMode(j.Trash):
		return missingFieldError("trash")
	case j.Purge == nil:
		return missingFieldError("purge")
	}
	return nil
}

func (del *deleter) leaseDeletions(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error) {
	usable, err := del.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, false, err
	}
	// The mover must not delete after its lease on a job has ended: by then another mover may have deleted the
	// file, and a new copy may have arrived at its path. Round(0) makes the deadline use the wall clock, which
	// unlike the monotonic clock keeps running while the host sleeps.
	length := del.fixedLease()
	end := time.Now().Round(0).Add(length)
	request := del.newLeaseRequest(ctx, limit, except)
	request.Seconds, request.KeepsLastCopies = int(length.Seconds()), true
	var leased struct {
		Jobs    []deletionJob `json:"jobs"`
		More    bool          `json:"more"`
		Folders []string      `json:"folders"`
	}
	err = del.askForJobs(ctx, "deletions", request, &leased)
	tasks = make([]task, len(leased.Jobs))
	var resolved *links
	if len(tasks) > 0 && len(del.cfg.Folders) > 0 {
		resolved = del.newLinks(leased.Folders)
	}
	for i := range leased.Jobs {
		job := &leased.Jobs[i]
		tasks[i].job, job.links = job.Job, resolved
		if s := job.Survivor; s != nil {
			s.PFNs = usable(s.RSE, s.PFNs)
		}
		job.Remaining.keepUsable(usable)
		for n, other := range job.Others {
			job.Others[n].PFNs = usable(other.RSE, other.PFNs)
		}
		if keepUsablePFNs(usable, job.RSE, &job.PFNs) {
			tasks[i].do = func(ctx context.Context) (string, error) {
				return "", del.adjustLease(job.Bytes, end, del.deleteReplica(ctx, job, end))
			}
		}
	}
	// The server's flag More says that it has further replicas to examine. Honor it only in a run that exits when
	// no work is left (Config.Once). A continuous mover would otherwise poll every second for as long as the
	// catalogue has many replicas that it must examine but cannot delete.
	return tasks, leased.More && del.cfg.Once, err
}

// reportDeletions tells the catalogue which of the deleted files are now in the trash, and then reports the jobs.
// It confirms all these files in one request, because each request is a write on all nodes.
func (del *deleter) reportDeletions(ctx context.Context, reports []client.JobReport) error {
	var entries []trashReport
	for i := range reports {
		if entry, found := del.unconfirmed.LoadAndDelete(reports[i].Job); found {
			entries = append(entries, entry.(trashReport))
		}
	}
	del.confirmTrash(ctx, entries...)
	return del.cfg.Client.ReportDeletions(ctx, reports)
}

// deleteReplica deletes a replica, unless the job's lease expires first, at the time end. A file's last copy that
// was declared bad is first read to confirm the damage. If that outlasts the lease, the result is kept for the next
// lease of the job.
func (del *deleter) deleteReplica(ctx context.Context, job *deletionJob, end time.Time) error {
	held := func() error {
		if !time.Now().Before(end) {
			return errLeaseLost
		}
		return context.Cause(ctx)
	}
	if err := job.checkFields(); err != nil {
		return err
	}
	if del.silentDeletions.isSilent(job.RSE) {
		return errSilent
	}
	missing, err := false, held()
	if err == nil {
		err = del.markers.checkStorageForDeletion(ctx, job.RSE)
	}
	if err == nil && job.Lost {
		if missing, err = del.checkLastCopy(ctx, job); err == nil {
			err = held()
		} else {
			del.silentDeletions.noteResult(ctx, job.RSE, err)
		}
	}
	if err != nil {
		return err
	}
	// If the check of the file's last copy found no file, delete nothing. A file that has appeared at the path
	// since then was not checked, and may be intact.
	if !missing {
		leased, stop := context.WithDeadlineCause(ctx, end, errLeaseLost)
		defer stop()
		if err = del.deleteFile(leased, job); err != nil {
			return err
		}
	}
	del.lastCopies.Delete(job.key())
	del.deleted.Add(1)
	return nil
}
