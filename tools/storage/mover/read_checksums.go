package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

func hasChecksum(job *client.DeletionJob) bool { return sumsOf(job).HasChecksum() }

// hasStrongChecksum reports whether a file has a checksum that a stranger cannot forge.
func hasStrongChecksum(job *client.DeletionJob) bool { return job.MD5 != "" || job.SHA256 != "" }

// strongestSums returns the checksums that copies and scrubs compare: the Adler-32, and the SHA-256 or else the MD5.
func strongestSums(job *client.DeletionJob) checksum.Sums {
	sums := sumsOf(job)
	if sums.SHA256 != "" {
		sums.MD5 = ""
	}
	return sums
}

// toReported returns checksums as a mover reports them, in lower case.
func toReported(sums checksum.Sums) checksum.Sums {
	return checksum.Sums{Adler32: strings.ToLower(sums.Adler32), MD5: strings.ToLower(sums.MD5), SHA256: strings.ToLower(sums.SHA256)}
}

// readWhole reads a file to its end, and passes its content to the writers. It returns storage.ErrDamaged if the
// size or the checksum differs from the catalogue.
func (w *worker) readWhole(ctx context.Context, replica storage.Replica, job *client.DeletionJob, to ...io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, longestReading)
	defer cancel()
	ctx, moved, stop := w.cancelWhenStalled(ctx)
	defer stop()
	return w.awaitWork(ctx, func() error {
		r, err := replica.Open(ctx, true)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		defer r.Close()
		return compareFile(io.TeeReader(r, io.MultiWriter(append(to, &w.found.bytes)...)), job, moved)
	}, replica)
}

// readChecksums reads a whole file, compares it with the catalogue, and returns its Adler-32 and MD5. It
// returns a SHA-256 only if the catalogue has one, because movers never add one.
func (w *worker) readChecksums(ctx context.Context, replica storage.Replica, job *client.DeletionJob) (checksum.Sums, error) {
	return w.readThrough(ctx, checksum.NewHasherExtending(sumsOf(job)), replica, job)
}

// readThrough reads a whole file into a hasher, which must compute all checksums that the catalogue has, and compares them.
func (w *worker) readThrough(ctx context.Context, hasher *checksum.Hasher, replica storage.Replica, job *client.DeletionJob) (checksum.Sums, error) {
	if err := w.readWhole(ctx, replica, job, hasher); err != nil {
		return checksum.Sums{}, err
	}
	got := hasher.Sums()
	// Compare only the checksums: readWhole has already compared the size.
	if wrong := checksum.Compare(got, sumsOf(job).ToCheck(true)); wrong != nil {
		return checksum.Sums{}, fmt.Errorf("%w: its %s is %s, the catalogue says %s", errOnlyAdler32, wrong.Algorithm, wrong.Sum, wrong.WantSum)
	}
	return got, nil
}

// errOnlyAdler32 is the error for a file that has the right size and Adler-32, but not the right MD5 or SHA-256.
var errOnlyAdler32 = fmt.Errorf("%w", storage.ErrDamaged)

// errDisputed is the error for a file without a checksum whose replicas differ, so that nothing says which one is right.
var errDisputed = errors.New("the file gets no checksum, because its replicas differ: register it again with the right checksum")

// readFirstChecksums computes the checksums of a file for which the catalogue has none. It returns errChanged if
// the file was modified after its registration, and errDisputed if another replica has other content. The first
// checksum decides which replicas count as damaged, so it must not come from a corrupt replica.
func (scr *scrubber) readFirstChecksums(ctx context.Context, f *storedFile, replica storage.Replica) (checksum.Sums, error) {
	sums, err := scr.readUnchanged(ctx, f, replica)
	if err != nil {
		return sums, err
	}
	others, err := scr.listVouchedCopies(ctx, f)
	if err != nil {
		return checksum.Sums{}, err
	}
	for i := range others {
		if theirs, read := scr.readOtherCopy(ctx, &others[i]); read && theirs != sums {
			return checksum.Sums{}, fmt.Errorf("%w (Adler-32 %s at %s, %s at %s)", errDisputed, sums.Adler32, f.RSE, theirs.Adler32, others[i].RSE)
		}
	}
	return sums, ctx.Err()
}

// readUnchanged reads a replica and returns its checksums. If the catalogue has no checksum to compare, it checks
// the modification time instead, and returns errChanged if the file was modified after its registration.
func (scr *scrubber) readUnchanged(ctx context.Context, f *storedFile, replica storage.Replica) (checksum.Sums, error) {
	sums, err := scr.readChecksums(ctx, replica, &f.DeletionJob)
	if err != nil || hasChecksum(&f.DeletionJob) {
		return sums, err
	}
	// Check the modification time after the read, so that an edit during a long read is noticed too.
	if err := scr.checkUnchanged(ctx, f, replica, "it has no checksum"); err != nil {
		return checksum.Sums{}, err
	}
	return sums, nil
}

// readOtherCopy reads a replica with which another one is to be compared, and returns its checksums. It returns
// false if the replica is out of reach, damaged or changed.
func (scr *scrubber) readOtherCopy(ctx context.Context, f *storedFile) (sums checksum.Sums, read bool) {
	replica, err := scr.replicas.Find(f.PFNs)
	if err != nil || scr.silentReads.isSilent(f.RSE) {
		return sums, false
	}
	sums, err = scr.readUnchanged(ctx, f, replica)
	scr.silentReads.noteResult(ctx, f.RSE, err)
	return sums, err == nil
}

// listVouchedCopies returns the other available replicas of a file that this mover can reach. It omits those that
// an untrusted account has registered and no mover has read.
func (scr *scrubber) listVouchedCopies(ctx context.Context, f *storedFile) (all []storedFile, err error) {
	usable, err := scr.cfg.UsablePFNs(ctx)
	if err != nil {
		return nil, err
	}
	query := client.ReplicaQuery{DIDs: []client.DIDName{f.name()}, Domain: "all", Versions: true, OnlyOwn: true}
	for r, err := range scr.cfg.Client.ListReplicas(ctx, query) {
		if err != nil {
			return nil, err
		}
		for _, rse := range slices.Sorted(maps.Keys(r.RSEs)) {
			other := storedAt(&r, rse, usable)
			if _, err := scr.replicas.Find(other.PFNs); err == nil && rse != f.RSE {
				all = append(all, other)
			}
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	claimed, err := scr.findClaimedRSEs(ctx, f.name())
	return slices.DeleteFunc(all, func(other storedFile) bool { return claimed[other.RSE] }), err
}
