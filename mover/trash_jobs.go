package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// trashReports is the maximum number of reports that the catalogue accepts at once if all are restores.
	trashReports = 50
	// alarmInterval is the interval at which the mover logs that an RSE lacks space.
	alarmInterval = time.Hour
)

// trashJob is a leased entry of the trash. Its state is its task.
type trashJob struct {
	client.TrashEntry
	Lease uint64 `json:"lease"`
	// PFNs are those of the file's own place, in the order of TrashPFNs.
	PFNs []string `json:"pfns"`
	// missing is set if the file of a new entry has never reached the trash.
	missing bool
}

// trashWork does the jobs of the trash. In its queue, the lease of a client.Job is a serial number: one lease has
// several entries, and an entry may be leased again before its last job has ended.
type trashWork struct {
	*Mover
	jobs   sync.Map // by serial number
	serial uint64
	alarms map[string]time.Time
}

// tendTrash restores, confirms and purges files of the trash until the context ends, or with Once until nothing is left.
// A mover that deletes nothing purges nothing.
func (m *Mover) tendTrash(ctx context.Context) error {
	if !m.cfg.Copy && !m.cfg.Delete && !m.cfg.Restore && m.cfg.Quarantined == 0 {
		return nil
	}
	w := &trashWork{Mover: m, alarms: map[string]time.Time{}}
	return m.newQueue(w.leaseJobs, nil, w.report).run(ctx)
}

func (w *trashWork) leaseJobs(ctx context.Context, limit int, except []string) ([]task, bool, error) {
	var leased struct {
		Jobs   []trashJob          `json:"jobs"`
		Alarms []client.TrashUsage `json:"alarms"`
	}
	now, length := time.Now().Round(0), w.fixedLease()
	body := struct {
		client.Lease
		Purge     bool  `json:"purge"`
		MoverTime int64 `json:"mover_time"`
	}{w.lease(ctx, limit, except), w.cfg.Delete || w.cfg.Quarantined > 0, now.UnixMicro()}
	body.Greedy, body.Seconds = false, int(length.Seconds())
	err := call(ctx, w.cfg.Client.WithKey(uuid.NewString()), "trash/lease", body, &leased)
	if refused(err) { // the mover's other work ends it if the reason concerns that too
		w.cfg.Logger.Debug("no jobs of the trash", "error", err)
		return nil, false, nil
	}
	w.logAlarms(ctx, leased.Alarms)
	tasks := make([]task, len(leased.Jobs))
	for i := range leased.Jobs {
		job := &leased.Jobs[i]
		w.serial++
		w.jobs.Store(w.serial, job)
		tasks[i].job = client.Job{Scope: job.Scope, Name: cmp.Or(job.Name, job.Path), RSE: job.RSE, Lease: w.serial}
		tasks[i].do = func(running context.Context) (string, error) {
			ctx, cancel := context.WithDeadlineCause(running, now.Add(length), errLost)
			defer cancel()
			err := w.fitLease(job.Bytes, now.Add(length), w.do(ctx, job))
			switch {
			case job.State != client.TrashRestoring:
			case err == nil:
				w.restored.Add(1)
			case running.Err() == nil && !errors.Is(err, errUnderWay):
				w.abandoned.Add(1)
			}
			return "", err
		}
	}
	return tasks, false, err
}

// logAlarms logs the alarms of the mover's own RSEs, each once in a while. If it cannot tell which these are, it logs all.
func (w *trashWork) logAlarms(ctx context.Context, alarms []client.TrashUsage) {
	alarms = slices.DeleteFunc(alarms, func(usage client.TrashUsage) bool { return time.Since(w.alarms[usage.RSE]) <= alarmInterval })
	if len(alarms) == 0 {
		return
	}
	own, err := collect(w.cfg.Client.ListRSEs(ctx, w.cfg.RSEExpression))
	names := map[string]bool{}
	for i := range own {
		names[own[i].RSE] = true
	}
	for _, usage := range alarms {
		if w.alarms[usage.RSE] = time.Now(); err != nil || names[usage.RSE] {
			w.cfg.Logger.Warn(usage.Alarm, "rse", usage.RSE, "trash_bytes", usage.Bytes)
		}
	}
}

func (w *trashWork) report(ctx context.Context, reports []client.JobReport) error {
	for batch := range slices.Chunk(reports, trashReports) {
		var all []trashReport
		for _, r := range batch {
			if known, found := w.jobs.Load(r.Lease); found { // else an earlier attempt has reported it
				job := known.(*trashJob)
				all = append(all, trashReport{job.ID, job.Lease, r.Outcome, r.Reason, r.Outcome == client.JobDone && job.missing})
			}
		}
		if len(all) == 0 {
			continue
		}
		if err := w.reportTrash(ctx, all); err != nil {
			return err
		}
		for _, r := range batch {
			w.jobs.Delete(r.Lease)
		}
	}
	return nil
}

func (w *trashWork) do(ctx context.Context, job *trashJob) (err error) {
	if w.silentDeletions.has(job.RSE) {
		return errSilent
	}
	usable, err := w.cfg.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	file, pfn, err := w.find(usable(job.RSE, job.TrashPFNs))
	if err != nil {
		return err
	}
	defer func() { w.noteFile(ctx, &w.silentDeletions, &client.Job{Name: job.TrashPath, RSE: job.RSE}, file, err) }()
	own := job.PFNs[slices.Index(job.TrashPFNs, pfn)]
	place, _, err := w.find([]string{own})
	if err != nil {
		return err
	}
	purges := false
	found, err := w.gate(ctx, order{file, func(ctx context.Context, info storage.Info) (verdict, error) {
		switch job.State {
		case client.TrashRestoring:
			return verdict{to: place, settle: explainRestore}, w.proveRestore(ctx, job, own, info)
		case client.TrashPurging:
			if wanted, err := w.isWanted(ctx, job, own, place); wanted || err != nil {
				return verdict{to: place}, err
			}
			v, err := w.provePurge(ctx, job, pfn)
			purges = v.destroy
			return v, err
		}
		return verdict{}, nil
	}})
	if purges && err == nil {
		w.purged.Add(1)
	}
	if found || err != nil {
		return err
	}
	job.missing = true
	return w.judgeMissing(ctx, job, file, place)
}

// proveRestore returns an error unless the file is whole, and no replica has its place.
func (w *trashWork) proveRestore(ctx context.Context, job *trashJob, place string, info storage.Info) error {
	if uint64(info.Size) != job.Bytes {
		return fmt.Errorf("not restored: the file in the trash has %d bytes instead of %d", info.Size, job.Bytes)
	}
	users, err := w.usersOf(ctx, job.RSE, place)
	if err != nil {
		return err
	}
	other, err := w.otherUser(ctx, users, client.Job{Scope: job.Scope, Name: job.Name})
	if other != nil {
		return fmt.Errorf("not restored: the path is in use by %s", other)
	}
	return err
}

func explainRestore(_ context.Context, moved error) error {
	if errors.Is(moved, storage.ErrExists) {
		return errors.New("not restored: the path is in use by a file on the storage; move that file away")
	}
	return moved
}

// isWanted reports whether a quarantined file has been registered at its old path, where no other file has come since.
// It may be the only copy of that replica, and goes back.
func (w *trashWork) isWanted(ctx context.Context, job *trashJob, pfn string, place storage.Stored) (bool, error) {
	if job.Name != "" {
		return false, nil
	}
	users, err := w.usersOf(ctx, job.RSE, pfn)
	if err != nil || !slices.ContainsFunc(users, func(u pathUser) bool { return u.State == "AVAILABLE" }) {
		return false, err
	}
	if _, err := w.stat(ctx, place); !errors.Is(err, storage.ErrMissing) {
		return false, err
	}
	w.cfg.Logger.Warn("a quarantined file goes back from the trash, because it has been registered", "pfn", pfn, "replica", users[0].String())
	return true, nil
}

// provePurge destroys a file of the trash, unless a client has registered it there.
func (w *trashWork) provePurge(ctx context.Context, job *trashJob, pfn string) (verdict, error) {
	if !inTrash(pfn) {
		return verdict{}, fmt.Errorf("not purged: %s is not in a trash", pfn)
	}
	users, err := w.usersOf(ctx, job.RSE, pfn)
	if len(users) > 0 {
		w.cfg.Logger.Warn("a file of the trash is not purged, because it is a replica", "pfn", pfn, "replica", users[0].String())
		return verdict{}, nil
	}
	return verdict{destroy: true, quick: true}, err
}

// judgeMissing returns nil if a job is done although its file is not in the trash. An earlier mover may have done the work,
// and crashed. But the storage may also be away.
func (w *trashWork) judgeMissing(ctx context.Context, job *trashJob, file, place storage.Stored) error {
	info, err := w.stat(ctx, place)
	switch {
	case err != nil && !errors.Is(err, storage.ErrMissing):
		return err
	case job.State == client.TrashRestoring:
		if err != nil || checkDescription(info, &client.DeletionJob{Bytes: job.Bytes, Adler32: job.Adler32, MD5: job.MD5}) != nil {
			return errors.New("not restored: the file is not in the trash")
		}
		return nil
	case err == nil:
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, w.cfg.Stall, errStalled)
	defer cancel()
	return w.await(ctx, func() error {
		if place.Confirm(ctx, storage.ErrMissing) == nil {
			return nil
		}
		return file.Confirm(ctx, storage.ErrMissing)
	}, file)
}
