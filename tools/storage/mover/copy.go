package mover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// copier copies files between RSEs to create the replicas that replication rules require. It is safe for concurrent
// use.
type copier struct {
	*worker
	// deleter removes a file that occupies the destination of a copy. scrubber examines the sources that fail.
	deleter  *deleter
	scrubber *scrubber
	// silentCopies lists the RSEs whose storage has not responded during a file transfer. The mover avoids them for
	// a while.
	silentCopies silences
	// These count the files copied, those of them that went directly from storage to storage, and the bytes copied.
	copied, direct, bytes atomic.Int64
	// Both maps are keyed by job. unsynced has the copied files whose folders are not synced yet, and failures has
	// the number of failed attempts.
	unsynced, failures sync.Map
}

// copyAll leases transfer jobs and copies their files. In the background, it checks whether the source replicas
// that seemed missing or corrupt during a transfer really are.
func (c *copier) copyAll(ctx context.Context) error {
	c.scrubber.suspects = make(chan client.Job, waitingProofs)
	var proofs sync.WaitGroup
	for range provers {
		proofs.Go(func() { c.scrubber.proveSuspects(ctx) })
	}
	defer proofs.Wait()
	defer close(c.scrubber.suspects)
	q := c.newQueue(c.leaseCopies, c.cfg.Client.RenewCopies, c.reportCopies)
	q.avoided = func() []string { return slices.Concat(c.markers.awayRSEs(), c.silentCopies.listRSEs()) }
	return q.run(ctx)
}

// copyJob is a job, leased from the catalogue, to copy one file to an RSE.
type copyJob struct {
	client.CopyJob
	leased time.Time
	// learned are the checksums that the mover has computed itself for the file to copy, by reading a source
	// replica or a file that is already at the destination. They are reported to the catalogue with the finished
	// copy.
	learned checksum.Sums
	// md5OfSource is set if MD5 was computed from a source, and not taken from the catalogue. The source may be
	// forged, so a mismatch with this MD5 does not prove that another file is damaged.
	md5OfSource bool
	// compared are the checksums that the transfer has compared.
	compared checksum.Sums
	// unconfirmed is set if these are only known to be the checksums of the data that the mover has sent.
	unconfirmed atomic.Bool
	// atSource is set while the transfer waits for data from its source. If the transfer stalls, this tells whether
	// the source or the destination is at fault.
	atSource atomic.Bool
}

func (c *copier) leaseCopies(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error) {
	usable, err := c.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, false, err
	}
	now := time.Now().Round(0) // strip the monotonic reading: only the wall clock advances while the host sleeps
	var leased struct {
		Jobs []client.CopyJob `json:"jobs"`
		More bool             `json:"more"`
	}
	err = c.askForJobs(ctx, "transfers", c.newLeaseRequest(ctx, limit, except), &leased)
	tasks = make([]task, len(leased.Jobs))
	for i, job := range leased.Jobs {
		tasks[i].job = job.Job
		if c.cfg.OnlyToFolders {
			job.PFNs = slices.DeleteFunc(job.PFNs, func(pfn string) bool { return !strings.HasPrefix(pfn, "file://") })
		}
		if !keepUsableCopy(usable, &job) || c.cfg.OnlyToFolders && len(job.PFNs) == 0 {
			continue
		}
		one := &copyJob{CopyJob: job, leased: now}
		tasks[i].done = one.addChecksums
		tasks[i].do = func(ctx context.Context) (_ string, err error) {
			defer func() { c.countFailures(ctx, one.Job, err) }()
			if err := c.markers.checkStorage(ctx, one.RSE); err != nil {
				return "", err
			}
			source, err := c.makeCopy(ctx, one)
			// Check again that the marker file which identifies the RSE's storage is there: the disk may have been
			// unmounted during the copy.
			if err == nil {
				err = c.markers.checkStorage(ctx, one.RSE)
			}
			if err == nil {
				c.copied.Add(1)
			}
			return source, err
		}
	}
	return tasks, leased.More, err
}

// makeCopy copies the job's file from the nearest source replica that works, and returns the RSE of that source.
func (c *copier) makeCopy(ctx context.Context, job *copyJob) (source string, err error) {
	to, err := c.replicas.Find(job.PFNs)
	if err != nil {
		return "", fmt.Errorf("no way to write at %s: %w", job.RSE, err)
	}
	if err := c.checkDestination(job, to); err != nil {
		return "", err
	}
	if storage.InFolder(to) {
		c.unsynced.Store(job.Job, to)
	}
	if c.silentCopies.isSilent(job.RSE) {
		return "", errSilent
	}
	if compared, there, err := c.inspectDestination(ctx, job, to); there || err != nil {
		return compared, err
	}
	return c.trySources(ctx, job, to)
}

// trySources copies a file from one source after the other, and returns the RSE of the first one that works.
func (c *copier) trySources(ctx context.Context, job *copyJob, to storage.Replica) (string, error) {
	if len(job.Sources) == 0 {
		return "", errNoSource
	}
	var failures []error
	for _, source := range job.Sources {
		from, err := c.replicas.Find(source.PFNs)
		side := "from " + source.RSE
		if err == nil {
			if err = c.transferFile(ctx, from, to, job); !job.atSource.Load() && !errors.Is(err, errCorrupt) {
				side = "writing at " + job.RSE
			}
		}
		if errors.Is(err, errCorrupt) || errors.Is(err, storage.ErrMissing) || job.atSource.Load() && errors.Is(err, syscall.EIO) {
			c.scrubber.queueSuspect(source.RSE, &job.Job)
		}
		// ErrDeleting means that the destination has not responded to a DELETE of a leftover file. Do not try the
		// next source then: that DELETE may still take effect, and remove the new copy.
		if err == nil || ctx.Err() != nil || errors.Is(err, errLeaseLost) || errors.Is(err, storage.ErrDeleting) {
			return source.RSE, err
		}
		failures = append(failures, fmt.Errorf("%s: %w", side, err))
		if errors.Is(err, errStalled) && (!job.atSource.Load() || c.hangs(to)) {
			break // the destination has stalled, so another source would not help
		}
	}
	return "", errors.Join(failures...)
}

// checkDestination returns an error if the destination is in the trash, or is the same file as a source.
func (c *copier) checkDestination(job *copyJob, to storage.Replica) error {
	// No job would ever delete a replica that is stored in the trash folder.
	if slices.ContainsFunc(job.PFNs, inTrash) {
		return fmt.Errorf("its path at %s has the folder %s, which is reserved for the trash: give the file another name", job.RSE, storage.TrashFolder)
	}
	// If a source is the same file as the destination, writing would truncate that good replica and make no
	// second copy.
	for _, source := range job.Sources {
		if from, err := c.replicas.Find(source.PFNs); err == nil && storage.SameFile(from, to) {
			return fmt.Errorf("%s and %s have the file at the same URL, so it would not be a second copy: correct the protocols of one", source.RSE, job.RSE)
		}
	}
	return nil
}

// transferFile copies a file directly between the storages if they can, else through this mover.
func (c *copier) transferFile(ctx context.Context, from, to storage.Replica, job *copyJob) error {
	log := c.cfg.Logger.With("file", job.Scope+":"+job.Name, "rse", job.RSE)
	if !c.cfg.NoThirdParty {
		for _, direct := range storage.ThirdParties(from, to) {
			err := c.writeFile(ctx, from, to, direct.Write, job)
			if err == nil {
				job.compared = sumsOf(&job.DeletionJob).ToCheck(false) // servers know no stronger checksum
				c.direct.Add(1)
				log.Debug("copied directly", "way", direct.Way)
				c.silentCopies.Delete(job.RSE)
			}
			if err == nil || ctx.Err() != nil || errors.Is(err, errHanging) || errors.Is(err, storage.ErrDeleting) {
				return err
			}
			log.Debug("not copied directly", "way", direct.Way, "error", err)
			if errors.Is(err, storage.ErrWayGivenUp) {
				log.Warn("direct copies between two servers keep failing; their files take another way, or go through this mover", "way", direct.Way, "error", err)
			}
		}
	}
	// The job's lease may have expired, for example while the catalogue was unreachable. Another mover may then
	// have made the copy, and an upload would truncate it.
	if time.Since(job.leased) > c.cfg.Lease && !c.holdsLease(ctx, job) {
		return errLeaseLost
	}
	err := c.writeFile(ctx, from, to, to.Write, job)
	if !job.atSource.Load() {
		c.noteFileResult(ctx, &c.silentCopies, &job.Job, to, err)
	}
	if err == nil {
		log.Debug("copied through this mover")
	}
	return err
}

// holdsLease reports whether this mover still holds the lease on a copy job, by renewing that lease at the
// catalogue. It returns false if the request fails.
func (c *copier) holdsLease(ctx context.Context, job *copyJob) bool {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	kept, err := c.cfg.Client.RenewCopies(ctx, []client.Job{job.Job}, c.cfg.Lease)
	return err == nil && len(kept) == 1
}

// writeFile writes the file of a copy with the function write, and cancels that function if it makes no progress.
func (c *copier) writeFile(ctx context.Context, from, to storage.Replica, write func(context.Context, storage.Content) error, job *copyJob) error {
	ctx, moved, stop := c.cancelWhenStalled(ctx)
	defer stop()
	progress := func(n int64) error {
		c.bytes.Add(n)
		return moved()
	}
	want := strongestSums(&job.DeletionJob)
	if c.cfg.CheckMD5 || job.md5OfSource {
		want = sumsOf(&job.DeletionJob).ToCheck(!job.md5OfSource)
	}
	job.compared = want
	job.atSource.Store(false)
	open := func() (r io.ReadCloser, err error) {
		err = waitForSource(&job.atSource, ctx.Err, func() error {
			r, err = from.Open(ctx, false)
			return err
		})
		if err != nil {
			return nil, err
		}
		source := watchdog.Observe(&sourceReader{r, &job.atSource, ctx.Err}, func(n int) error { return progress(int64(n)) })
		return struct {
			io.Reader
			io.Closer
		}{checksum.NewReader(source, want, corruptError), r}, nil
	}
	mine := func(ctx context.Context) bool { return c.holdsLease(ctx, job) }
	compare := func(r io.Reader) error { return compareFile(r, &job.DeletionJob, moved) }
	content := storage.Content{
		Size: int64(job.Bytes), Adler32: job.Adler32, From: from, Open: open, Progress: progress, Compare: compare, Mine: mine,
		Displace: c.newDisplacer(job, from, moved), Resumable: c.cfg.Resumable, SyncLater: true, Unconfirmed: &job.unconfirmed,
	}
	err := c.awaitWork(ctx, func() error { return write(ctx, content) }, from, to)
	if errors.Is(err, errHanging) {
		return err
	}
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errStalled) {
		if errors.Is(err, storage.ErrDeleting) {
			return fmt.Errorf("%w; %w", cause, storage.ErrDeleting)
		}
		return cause
	}
	return err
}
