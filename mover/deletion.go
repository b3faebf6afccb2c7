package mover

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// stateAvailable is the letter for the state of a good replica in requests.
const stateAvailable = "A"

// deletionJob is a replica to delete.
type deletionJob struct {
	client.DeletionJob
	// Lost is set if the catalogue has given up the file because its last copies were declared bad.
	Lost bool `json:"lost"`
	// Others are the other replicas of the file. If Unproven is set, this one was UNAVAILABLE: its copy may have failed
	// because it is one of those.
	Others   []client.Source `json:"others"`
	Unproven bool            `json:"unproven"`

	// Trash is trashOn or trashOff. Nodes of release 0.2.0 send none of the fields from here on.
	Trash string `json:"trash"`
	// Purge says whether the file may be purged where it lies. Path is the file's path below the prefix of the RSE.
	// Nodes of release 0.3.0 send neither.
	Purge *bool  `json:"purge"`
	Path  string `json:"path"`
	// Survivor is the replica that the catalogue holds until the deletion is reported.
	Survivor *client.Source `json:"survivor"`
	// SharedWith names a replica of another DID that has the same file.
	SharedWith string `json:"shared_with"`
	// UnchangedSince is the log time after which nothing should have modified the file. NeverArrivedSince is
	// the time at which the replica was requested, if it has never been available. Both are in microseconds.
	UnchangedSince    int64 `json:"unchanged_since"`
	NeverArrivedSince int64 `json:"never_arrived_since"`
	links             *links
}

// errUnderWay is a deletion that was given up before it had ended. It is not reported, so that the catalogue lets no new copy
// come until the lease ends.
var errUnderWay = errors.New("the storage may still delete the file")

func (j *deletionJob) key() string { return j.RSE + " " + j.Scope + ":" + j.Name }

// isPurgeDue reports whether the file need not go to the trash.
func (j *deletionJob) isPurgeDue() bool {
	if j.Purge != nil {
		return *j.Purge
	}
	return j.Trash != trashOn
}

// hasTrash reports whether the cluster has reached the feature level of the trash.
func (j *deletionJob) hasTrash() bool { return j.Trash == trashOn || j.Trash == trashOff }

func (m *Mover) leaseDeletions(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error) {
	usable, err := m.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, false, err
	}
	// After that, another mover may delete the file, and a new copy may arrive. The wall clock also runs while the host
	// sleeps.
	length := m.fixedLease()
	end := time.Now().Round(0).Add(length)
	request := m.lease(ctx, limit, except)
	request.Seconds = int(length.Seconds())
	var leased struct {
		Jobs    []deletionJob `json:"jobs"`
		More    bool          `json:"more"`
		Folders []string      `json:"folders"`
	}
	err = m.askForJobs(ctx, "deletions", request, &leased)
	tasks = make([]task, len(leased.Jobs))
	var resolved *links
	if len(tasks) > 0 && len(m.cfg.Folders) > 0 {
		resolved = m.newLinks(leased.Folders)
	}
	for i := range leased.Jobs {
		job := &leased.Jobs[i]
		tasks[i].job, job.links = job.Job, resolved
		if s := job.Survivor; s != nil {
			s.PFNs = usable(s.RSE, s.PFNs)
		}
		for n, other := range job.Others {
			job.Others[n].PFNs = usable(other.RSE, other.PFNs)
		}
		if keepUsable(usable, job.RSE, &job.PFNs) {
			tasks[i].do = func(ctx context.Context) (string, error) {
				return "", m.fitLease(job.Bytes, end, m.delete(ctx, job, end))
			}
		}
	}
	return tasks, leased.More && m.cfg.Once, err // else it would ask each second for as long as many replicas must stay
}

// delete deletes a replica before its lease ends. Reading a last copy may take longer: the next lease reuses the result.
func (m *Mover) delete(ctx context.Context, job *deletionJob, end time.Time) error {
	held := func() error {
		if !time.Now().Before(end) {
			return errLost
		}
		return context.Cause(ctx)
	}
	if m.silentDeletions.has(job.RSE) {
		return errSilent
	}
	missing, err := false, held()
	if err == nil {
		err = m.checkStorageForDeletion(ctx, job.RSE)
	}
	if err == nil && job.Lost {
		if missing, err = m.checkLost(ctx, job); err == nil {
			err = held()
		} else {
			m.silentDeletions.note(ctx, job.RSE, err)
		}
	}
	if err != nil {
		return err
	}
	if !missing { // else it would delete a file that has come back
		leased, stop := context.WithDeadlineCause(ctx, end, errLost)
		defer stop()
		if err = m.deleteFile(leased, job); err != nil {
			return err
		}
	}
	m.lastCopies.Delete(job.key())
	m.deleted.Add(1)
	return nil
}
