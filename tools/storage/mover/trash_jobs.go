package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// trashReports is the maximum number of results of trash jobs that the mover sends in one request. The
	// catalogue's limit per request is this low when all of the jobs restore files.
	trashReports = 50
	// alarmInterval is the interval at which the mover logs that an RSE lacks space.
	alarmInterval = time.Hour
)

// trashJob is a job, leased from the catalogue, on one deleted file in an RSE's trash. The entry's state says
// whether to confirm that the file has arrived in the trash, to restore it, or to delete it permanently.
type trashJob struct {
	client.TrashEntry
	Lease uint64 `json:"lease"`
	// PFNs are the PFNs of the file's original path, in the same order as its PFNs in the trash (TrashPFNs).
	PFNs []string `json:"pfns"`
	// Remaining has the copies at which the mover looks before it purges the file.
	Remaining *remaining `json:"remaining"`
	// missing is set if the mover did not find the deleted file in the trash, where the catalogue expects it.
	missing bool
	// leftInTrash is set if a restore has succeeded without taking the file out of the trash.
	leftInTrash bool
	// ExtraSeconds is the time by which the catalogue has extended the lease, so that the mover can read the file.
	ExtraSeconds int `json:"extra_seconds"`
	// outcome and reason, if set, are reported for a job that has neither failed nor purged its file.
	outcome, reason string
	// irreplaceable is that of the keptError with which the job has ended.
	irreplaceable bool
}

// trashWork runs a mover's jobs on deleted files in the trash: confirming, restoring and purging them. In its
// queue, client.Job.Lease holds a serial number instead of the catalogue's lease number, which would not be unique:
// one lease covers several trash entries, and an entry may be leased again before its last job has ended.
type trashWork struct {
	*deleter
	jobs   sync.Map // the leased *trashJob values that are not reported yet, by serial number
	serial uint64
	alarms map[string]time.Time
}

// runTrashJobs runs the jobs on files in an RSE's trash: it restores them, confirms that they have arrived there,
// or deletes them permanently (purges them). It runs until the context ends or, with Config.Once, until no job is
// left. A mover that is not configured to delete files purges none.
func (del *deleter) runTrashJobs(ctx context.Context) error {
	if !del.cfg.Copy && !del.cfg.Delete && !del.cfg.Restore && del.cfg.Quarantined == 0 {
		return nil
	}
	w := &trashWork{deleter: del, alarms: map[string]time.Time{}}
	return del.newQueue(w.leaseJobs, nil, w.reportJobs).run(ctx)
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
	}{w.newLeaseRequest(ctx, limit, except), !w.cfg.KeepTrash && (w.cfg.Delete || w.cfg.Quarantined > 0), now.UnixMicro()}
	body.Greedy, body.Seconds, body.KeepsLastCopies = false, int(length.Seconds()), true
	err := w.cfg.Client.WithKey(uuid.NewV4().String()).Call(ctx, http.MethodPost, []string{"trash", "lease"}, body, &leased)
	// If the catalogue refuses to lease trash jobs, keep the mover running. If the cause also affects copies or
	// deletions, the queues for those jobs stop the mover. A server that lacks the route is an error.
	if isFinalRefusal(err) && !errors.Is(err, client.ErrNotFound) {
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
		tasks[i].do = func(ctx context.Context) (string, error) { return "", w.runLeased(ctx, job, now.Add(length)) }
	}
	return tasks, false, err
}

// runLeased runs a job within its lease, which the mover has asked for until the time end.
func (w *trashWork) runLeased(running context.Context, job *trashJob, end time.Time) error {
	size := job.Bytes
	if job.Remaining != nil {
		size = max(size, job.Remaining.Bytes)
	}
	// The job has waited behind long reads, and the rest of its lease may not suffice for its own.
	if job.Remaining.keepsLastCopies() && time.Now().After(end) {
		job.outcome = client.JobReturned
		return nil
	}
	end = end.Add(time.Duration(job.ExtraSeconds) * time.Second)
	ctx, cancel := context.WithDeadlineCause(running, end, errLeaseLost)
	defer cancel()
	err := w.adjustLease(size, end, w.runJob(ctx, job))
	kept, _ := errors.AsType[*keptError](err)
	job.irreplaceable = kept != nil && kept.irreplaceable
	switch {
	case kept != nil && !kept.fault:
		job.outcome, job.reason = client.JobFailed, kept.Error()
		w.cfg.Logger.Debug("a file stays in the trash", "path", job.Path, "rse", job.RSE, "reason", kept)
		return nil
	case job.State != client.TrashRestoring:
	case err == nil:
		w.restored.Add(1)
	case running.Err() == nil && !errors.Is(err, errUnderWay):
		w.abandoned.Add(1)
		return fmt.Errorf("not restored: %w", err)
	}
	return err
}

// logAlarms logs the catalogue's alarms about lack of space at the mover's RSEs, at most once per RSE and
// alarmInterval. If it cannot resolve which RSEs are the mover's, it logs all alarms.
func (w *trashWork) logAlarms(ctx context.Context, alarms []client.TrashUsage) {
	alarms = slices.DeleteFunc(alarms, func(usage client.TrashUsage) bool { return time.Since(w.alarms[usage.RSE]) <= alarmInterval })
	if len(alarms) == 0 {
		return
	}
	own, err := w.cfg.selectRSEs(ctx, w.cfg.RSEExpression)
	for _, usage := range alarms {
		if w.alarms[usage.RSE] = time.Now(); err != nil || own[usage.RSE] {
			w.cfg.Logger.Warn(usage.Alarm, "rse", usage.RSE, "trash_bytes", usage.Bytes)
		}
	}
}

func (w *trashWork) reportJobs(ctx context.Context, reports []client.JobReport) error {
	for batch := range slices.Chunk(reports, trashReports) {
		var all []trashReport
		for _, r := range batch {
			// A job that is missing from w.jobs was already reported by an earlier attempt to send these reports.
			if known, found := w.jobs.Load(r.Lease); found {
				job := known.(*trashJob)
				all = append(all, trashReport{
					ID: job.ID, Lease: job.Lease, Outcome: cmp.Or(job.outcome, r.Outcome), Reason: cmp.Or(job.reason, r.Reason),
					Missing: r.Outcome == client.JobDone && job.missing, Unmoved: job.leftInTrash, Irreplaceable: job.irreplaceable,
				})
			}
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

// trashedFile is a deleted file that a trash job works on. file is its location in the trash, and place its
// original location. The two are the same if the storage could not move the file to the trash.
type trashedFile struct {
	*trashJob
	file, place   storage.Stored
	pfn, placePFN string
	info          storage.Info
}

func (f *trashedFile) isUnmoved() bool { return f.TrashPath == f.Path }

func (w *trashWork) runJob(ctx context.Context, job *trashJob) (err error) {
	if w.silentDeletions.isSilent(job.RSE) {
		return errSilent
	}
	if err := w.markers.checkStorage(ctx, job.RSE); err != nil {
		return err
	}
	usable, err := w.cfg.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	job.Remaining.keepUsable(usable)
	f := &trashedFile{trashJob: job}
	if f.file, f.pfn, err = w.findFile(usable(job.RSE, job.TrashPFNs)); err != nil {
		return err
	}
	defer func() {
		w.noteFileResult(ctx, &w.silentDeletions, &client.Job{Name: job.TrashPath, RSE: job.RSE}, f.file, err)
	}()
	if f.place, f.placePFN, err = w.findFile([]string{job.PFNs[slices.Index(job.TrashPFNs, f.pfn)]}); err != nil {
		return err
	}
	f.info, err = w.describeOwnFile(ctx, f.file)
	switch {
	case errors.Is(err, storage.ErrMissing):
		job.missing = true
		return w.judgeMissing(ctx, f)
	case err != nil:
	case job.State == client.TrashRestoring:
		err = w.restoreFile(ctx, f)
	case job.State == client.TrashPurging:
		err = w.purgeEntry(ctx, f)
	}
	return err
}

// restoreFile moves a file back from the trash if it has the recorded size, and no replica has its original path.
func (w *trashWork) restoreFile(ctx context.Context, f *trashedFile) error {
	if uint64(f.info.Size) != f.Bytes {
		return fmt.Errorf("the file in the trash has %d bytes instead of %d", f.info.Size, f.Bytes)
	}
	users, err := w.findPathUsers(ctx, f.RSE, f.placePFN)
	if err != nil {
		return err
	}
	// The restore fills the file's own replica, if that lacks its data.
	users = slices.DeleteFunc(users, func(u pathUser) bool {
		return f.Replica && u.Scope == f.Scope && u.Name == f.Name && u.RSE == f.RSE && u.State != "AVAILABLE"
	})
	other, err := w.findOtherUser(ctx, users, client.Job{Scope: f.Scope, Name: f.Name})
	if other != nil {
		return fmt.Errorf("the path is in use by %s", other)
	}
	if err != nil || f.isUnmoved() {
		return err
	}
	err = w.moveBack(ctx, f)
	switch {
	case errors.Is(err, storage.ErrExists):
		return w.acceptPresentFile(ctx, f)
	case errors.Is(err, storage.ErrUnconfirmed): // keep the lease, so that a later attempt finds the file at its path
		return fmt.Errorf("%w: %w", err, errUnderWay)
	}
	return err
}

var errPathOccupied = errors.New("the path is in use by a file on the storage; move that file away")

// acceptPresentFile lets a restore succeed if the original path has the content already, as after an interrupted move
// by copy. The trashed file stays, because a cache may be serving that very file under its old path.
func (w *trashWork) acceptPresentFile(ctx context.Context, f *trashedFile) error {
	there, err := w.describeOwnFile(ctx, f.place)
	if err != nil {
		return fmt.Errorf("%w: %w", errPathOccupied, err)
	}
	if storage.LeadsTo(f.place, f.file) || there.Size != f.info.Size || w.checkContained(ctx, f.file, f.place) != nil {
		return errPathOccupied
	}
	f.leftInTrash = true
	w.cfg.Logger.Warn("a restored file also stays in the trash, because its path has the same content already", "pfn", f.pfn)
	return nil
}

func (w *trashWork) moveBack(ctx context.Context, f *trashedFile) error {
	err := w.renameFile(ctx, f.file, f.place, f.info.Size)
	if err == nil {
		w.removeFolders(ctx, f.file)
	}
	return err
}

// causeOutdated is the cause of the trash entry of a replaced file's earlier content.
const causeOutdated = "outdated"

var errPathInUse = &keptError{reason: "a replica that has not arrived has its path", irreplaceable: true}

// purgeEntry destroys the file of a trash entry, unless the file has been registered or written to since its
// deletion, or may be a last copy.
func (w *trashWork) purgeEntry(ctx context.Context, f *trashedFile) error {
	if !f.isUnmoved() && !inTrash(f.pfn) {
		return fmt.Errorf("not purged: %s is not in a trash", f.pfn)
	}
	candidate := &purgeCandidate{
		Scope: f.Scope, Name: f.Name, RSE: f.RSE, file: f.file, pfn: f.pfn, info: f.info,
		exact: f.Remaining.keepsLastCopies() && !f.Remaining.Superseded, others: f.Remaining, outdated: f.describeOutdated(),
	}
	isWritten, err := w.isWrittenSinceDeletion(ctx, f, candidate)
	if err != nil {
		return err
	}
	placeUsers, err := w.findPathUsers(ctx, f.RSE, f.placePFN)
	if err != nil {
		return err
	}
	if registered, err := w.isRegisteredSince(ctx, f, placeUsers); err != nil {
		return err
	} else if registered {
		return w.moveBack(ctx, f)
	}
	users, err := w.findPathUsers(ctx, f.RSE, f.pfn)
	if err != nil {
		return err
	}
	// An outdated copy shares its path with the replica that waits for the new content. If that replica is deleted
	// instead, only the entry knows the file.
	isPresent := func(u pathUser) bool { return u.State == "AVAILABLE" }
	if len(users) > 0 && !isWritten && f.Cause == causeOutdated && !slices.ContainsFunc(users, isPresent) {
		return errPathInUse
	}
	if len(users) > 0 || isWritten {
		w.cfg.Logger.Warn("a file is not purged, because it has been registered or written since its deletion", "pfn", f.pfn)
		return nil
	}
	if err := w.dropCachedCopies(ctx, f, placeUsers); err != nil {
		return err
	}
	if err := w.purgeFile(ctx, candidate); err != nil {
		return err
	}
	w.purged.Add(1)
	w.removeFolders(ctx, f.file)
	return nil
}

// isWrittenSinceDeletion reports whether a file that still lies at its path may have been written since it got its entry.
// Call it before any request, whose duration would count as a lag of the storage's clock.
func (w *trashWork) isWrittenSinceDeletion(ctx context.Context, f *trashedFile, c *purgeCandidate) (bool, error) {
	if !f.isUnmoved() || isUnchangedSinceDeletion(&f.TrashEntry, f.info) {
		return false, nil
	}
	intact, err := w.isIntactAtFreshPath(ctx, c)
	return !intact, err
}

// isUnchangedSinceDeletion reports whether a stored file has the size of a trash entry, and no later modification time.
func isUnchangedSinceDeletion(e *client.TrashEntry, info storage.Info) bool {
	// DeletedAt is rounded down to whole seconds, so add one second.
	deleted, err := time.Parse(time.RFC1123, e.DeletedAt)
	return err == nil && uint64(info.Size) == e.Bytes && !modifiedSince(info, deleted.Add(time.Second).UnixMicro())
}

// isRegisteredSince reports whether a file was registered as a replica after it went to the trash,
// and its original path is still empty. The trashed file may then be the only copy of that replica.
func (w *trashWork) isRegisteredSince(ctx context.Context, f *trashedFile, placeUsers []pathUser) (bool, error) {
	users := slices.DeleteFunc(slices.Clone(placeUsers), func(u pathUser) bool { return u.State != "AVAILABLE" })
	if len(users) == 0 {
		return false, nil
	}
	if _, err := w.describeOwnFile(ctx, f.place); !errors.Is(err, storage.ErrMissing) {
		return false, err
	}
	// A deleted or repaired replica usually holds earlier content, which must not pass for the registered file.
	if f.Name != "" {
		if same, err := w.hasContentOf(ctx, f, users[0]); !same {
			return false, err
		}
	}
	w.cfg.Logger.Warn("a file goes back from the trash, because it has been registered", "pfn", f.placePFN, "replica", users[0].String())
	return true, nil
}

// hasContentOf reports whether a trashed file has the size and the checksums of a replica.
func (w *trashWork) hasContentOf(ctx context.Context, f *trashedFile, user pathUser) (bool, error) {
	query := client.ReplicaQuery{DIDs: []client.DIDName{user.DIDName}, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}
	files, err := client.Collect(w.cfg.Client.ListReplicas(ctx, query))
	if err != nil || len(files) == 0 || files[0].Bytes != uint64(f.info.Size) {
		return false, err
	}
	if file := &files[0]; file.Adler32 == "" && file.MD5 == "" && file.SHA256 == "" {
		return false, fmt.Errorf("not purged: it may be the missing file of %s, which has no checksum; move it back, or remove it", user)
	}
	_, err = w.readChecksums(ctx, f.file, new(describeStored(&files[0], user.RSE)))
	if errors.Is(err, storage.ErrDamaged) {
		return false, nil
	}
	return err == nil, err
}

// judgeMissing handles a job whose file is not in the trash. It returns nil if the job counts as done, because a
// person or an earlier mover has moved the file, and an error if the disk may not be mounted.
func (w *trashWork) judgeMissing(ctx context.Context, f *trashedFile) error {
	info, err := w.describeOwnFile(ctx, f.place)
	switch {
	case err != nil && !errors.Is(err, storage.ErrMissing):
		return err
	case f.State == client.TrashRestoring:
		if err != nil || checkDescription(info, &client.DeletionJob{Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5}) != nil {
			return errors.New("the file is not in the trash")
		}
	case err != nil && w.markers.confirmMissing(ctx, f.RSE, f.placePFN, f.Path) != nil:
		if err := w.markers.confirmMissing(ctx, f.RSE, f.pfn, f.TrashPath); err != nil {
			return err
		}
	}
	w.removeLocalFolders(ctx, f.file)
	return nil
}
