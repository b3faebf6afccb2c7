package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// stateAvailable is how requests write the state of a good replica.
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
}

// errUnderWay is a deletion that was given up before it had ended. It is not reported, so that the catalogue lets no new copy
// come until the lease ends.
var errUnderWay = errors.New("the storage may still delete the file")

func (j *deletionJob) key() string { return j.RSE + " " + j.Scope + ":" + j.Name }

func (m *Mover) leaseDeletions(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error) {
	usable, err := m.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, false, err
	}
	// After that, another mover may delete the file, and a new copy may arrive. The wall clock also runs while the host
	// sleeps.
	end := time.Now().Round(0).Add(m.cfg.Lease)
	var leased struct {
		Jobs []deletionJob `json:"jobs"`
		More bool          `json:"more"`
	}
	err = m.askForJobs(ctx, "deletions", m.lease(ctx, limit, except), &leased)
	tasks = make([]task, len(leased.Jobs))
	for i := range leased.Jobs {
		job := &leased.Jobs[i]
		tasks[i].job = job.Job
		for n, other := range job.Others {
			job.Others[n].PFNs = usable(other.RSE, other.PFNs)
		}
		if keepUsable(usable, job.RSE, &job.PFNs) {
			tasks[i].do = func(ctx context.Context) (string, error) { return "", m.delete(ctx, job, end) }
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

// deleteFile deletes the file of a replica, unless it is that of another one too.
func (m *Mover) deleteFile(ctx context.Context, job *deletionJob) error {
	replica, err := m.replicas.Find(job.PFNs)
	if err != nil {
		return err
	}
	if shared, err := m.isShared(ctx, job, replica); shared || err != nil {
		return err
	}
	deletion, cancel := context.WithTimeoutCause(ctx, m.cfg.Stall, errStalled)
	defer cancel()
	err = m.await(deletion, func() error { return replica.Delete(deletion) }, replica)
	m.silentDeletions.note(ctx, job.RSE, err)
	if err != nil && deletion.Err() != nil {
		return fmt.Errorf("%w: %w", err, errUnderWay)
	}
	return err
}
