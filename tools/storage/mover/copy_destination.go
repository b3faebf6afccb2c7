package mover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// inspectDestination reads a file that occupies the destination of a copy, and learns missing checksums from a
// source. It returns true if the destination has the right file already, with the RSE of the source that it has
// read, if any.
func (c *copier) inspectDestination(ctx context.Context, job *copyJob, to storage.Replica) (source string, there bool, err error) {
	if !hasChecksum(&job.DeletionJob) {
		if source, err = c.learnChecksums(ctx, job); err != nil {
			return "", false, err
		}
	}
	info, err := c.describeFile(ctx, to)
	if errors.Is(err, errStalled) {
		c.silentCopies.noteResult(ctx, job.RSE, err)
		return "", false, err
	}
	// Continue with the copy: either no file is there, or the write will report the storage's error.
	if err != nil {
		return "", false, nil
	}
	wrong := fmt.Errorf("%w: it has %d bytes, the catalogue says %d", storage.ErrDamaged, info.Size, job.Bytes)
	if info.Size == int64(job.Bytes) {
		if !hasStrongChecksum(&job.DeletionJob) && job.Adler32 != "" {
			source = c.learnMD5(ctx, job)
		}
		wrong = c.readDestination(ctx, job, to)
	}
	if wrong == nil {
		return source, true, nil
	}
	if errors.Is(wrong, storage.ErrShared) {
		return "", false, fmt.Errorf("the file at %s is the source itself, so it would not be a second copy: correct the protocols of one RSE, or remove a hard link", job.RSE)
	}
	return "", false, c.checkReplaceable(ctx, job, to, info, wrong)
}

// readDestination returns nil if the existing file at a copy's destination has the right content, and is not the
// same stored file as a source. It requires an MD5 or a SHA-256, because anyone who can write there may have
// forged the Adler-32. Adler-32 suffices only if the job has no sources and an untrusted account registered the
// replica: the catalogue never relies on such a replica when it deletes another copy.
func (c *copier) readDestination(ctx context.Context, job *copyJob, to storage.Replica) error {
	if !hasStrongChecksum(&job.DeletionJob) && (job.Adler32 == "" || !job.Unvouched || len(job.Sources) > 0) {
		return errors.New("no MD5 proves it")
	}
	if storage.InFolder(to) {
		// Do not wrap the error, which may be ErrShared. Here, that means that the file system has matched a file
		// whose name differs only in case. The caller would take it to mean that the destination is the same file
		// as a source.
		if _, err := c.describeOwnFile(ctx, to); err != nil {
			return errors.New(err.Error())
		}
	}
	sums, err := c.readChecksums(ctx, to, &job.DeletionJob)
	if err != nil {
		return err
	}
	job.learned = sums
	var pfns []string
	for _, source := range job.Sources {
		pfns = append(pfns, source.PFNs...)
	}
	return c.probeShared(ctx, to, c.findFiles(pfns))
}

// checkReplaceable decides whether a transfer may overwrite the file at its destination, whose content differs from
// the catalogue. The difference may be a person's edit that clients have reported as damage. If only such reports
// caused the transfer, checkReplaceable returns errChanged. The edited file is then kept, and the catalogue makes
// the replica available again.
func (c *copier) checkReplaceable(ctx context.Context, job *copyJob, to storage.Replica, info storage.Info, wrong error) error {
	if info.Modified.UnixMicro() <= 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	// Stat the file again, because the response also carries the storage's current time. The time in info is stale
	// if reading the file took long.
	info, err := c.describeFile(ctx, to)
	if err != nil {
		return nil
	}
	f := &storedFile{DeletionJob: job.DeletionJob}
	changed, err := c.scrubber.reportModified(ctx, f, info, describeDifference(wrong))
	switch {
	case changed:
		c.found.countResult(f, errChanged)
		return errChanged
	case errors.Is(err, errNotRecorded):
		return nil
	}
	return err
}

// learnChecksums computes the checksums of a file for which the catalogue has none, stores them in the job, and
// returns the RSE of the source that it has read. It drops the sources that were edited or cannot be read. If the
// sources differ, the file is copied without a checksum.
func (c *copier) learnChecksums(ctx context.Context, job *copyJob) (source string, err error) {
	var failures []error
	for _, one := range slices.Clone(job.Sources) {
		f := &storedFile{DeletionJob: job.DeletionJob}
		f.RSE, f.PFNs = one.RSE, one.PFNs
		var sums checksum.Sums
		from, err := c.replicas.Find(f.PFNs)
		if err == nil {
			sums, err = c.scrubber.readFirstChecksums(ctx, f, from)
		}
		switch {
		case err == nil:
			job.learned, job.Adler32, job.MD5 = sums, sums.Adler32, sums.MD5
			return one.RSE, nil
		case errors.Is(err, errDisputed):
			c.cfg.Logger.Warn("a file is copied without a checksum", "file", job.Scope+":"+job.Name, "error", err)
			// The source replicas differ from each other. Copy only from the current one, because it is the only
			// source that was checked for edits made to the stored file after its registration.
			job.Sources = []client.Source{one}
			return "", nil
		case errors.Is(err, errChanged):
			c.found.countResult(f, err)
			c.scrubber.logFinding(f, err)
		case errors.Is(err, storage.ErrDamaged), errors.Is(err, storage.ErrMissing), errors.Is(err, syscall.EIO):
			c.scrubber.queueSuspect(one.RSE, &job.Job)
		}
		job.Sources = job.Sources[1:]
		failures = append(failures, fmt.Errorf("from %s: %w", one.RSE, err))
	}
	return "", errors.Join(failures...)
}

// learnMD5 computes the MD5 of the first source that matches the catalogue, and stores it in the job. It returns
// the RSE of that source, or "" if there is none.
func (c *copier) learnMD5(ctx context.Context, job *copyJob) string {
	for _, one := range job.Sources {
		f := &storedFile{DeletionJob: job.DeletionJob}
		f.RSE, f.PFNs = one.RSE, one.PFNs
		if sums, read := c.scrubber.readOtherCopy(ctx, f); read {
			job.MD5, job.md5OfSource = sums.MD5, true
			return one.RSE
		}
	}
	return ""
}

// addChecksums adds the verified checksums of a finished copy to its report.
func (job *copyJob) addChecksums(report *client.JobReport) {
	sums := job.learned
	if sums == (checksum.Sums{}) {
		sums = toReported(job.compared)
	}
	report.Adler32, report.MD5, report.SHA256 = sums.Adler32, sums.MD5, sums.SHA256
	report.Confirmed = !job.unconfirmed.Load()
}
