package mover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// An unvouched replica, also called a claim, is one that an untrusted account has registered and no mover has read
// yet. It counts as a copy only after a mover has read it. If its file is missing or wrong, it just stays
// unvouched: an untrusted account must not be able to make a mover declare, repair or delete anything.

const (
	// claimsPerRound is the maximum number of unverified replicas from untrusted accounts that the mover reads at
	// one RSE before it moves on to the next RSE.
	claimsPerRound = 100
	// claimRest is the length of the mover's pause after a round of reading unverified replicas, as a multiple of the
	// round's duration. Any account can add such replicas, so the pause limits this work: resting three times as long
	// as it reads, the mover spends at most a quarter of its time on them.
	claimRest = 3
	// comparedCopies is the maximum number of a file's other replicas that the mover reads to verify a replica from
	// an untrusted account, if the catalogue has no MD5 or SHA-256 for the file.
	comparedCopies = 3
)

// claimReader verifies unvouched replicas, one at a time. These are replicas that an untrusted account has
// registered and no mover has read.
type claimReader struct {
	*scrubber
	// readPauses has the backoff of each replica that has failed. A key with only an RSE pauses all replicas at that RSE.
	readPauses[client.UnvouchedReplica]
	// cursors has, by RSE, the position at which the listing of its unvouched replicas continues.
	cursors map[string]string
}

// readClaims verifies the replicas that untrusted accounts have registered at the mover's RSEs, until the context
// ends. With Config.Once, it tries each replica once.
func (scr *scrubber) readClaims(ctx context.Context) {
	r := claimReader{scr, newReadPauses[client.UnvouchedReplica](&scr.cfg), map[string]string{}}
	for said := ""; ctx.Err() == nil; {
		began := time.Now()
		more, err := r.readRound(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, errNotRecorded) && err.Error() != said {
			said = err.Error()
			scr.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "error", err)
		}
		rest := claimRest * time.Since(began)
		switch {
		case scr.cfg.Once && !more:
			return
		case scr.cfg.Once:
			continue
		case !more:
			rest = max(rest, scr.cfg.Idle)
		}
		sleep(ctx, rest)
	}
}

// listClaimPage returns a page of the unvouched replicas at an RSE, or at all RSEs if rse is "".
func (r *claimReader) listClaimPage(ctx context.Context, rse, after string, size int) (claims []client.UnvouchedReplica, next string, err error) {
	claims, next, err = r.cfg.Client.UnvouchedReplicaPage(ctx, rse, after, size)
	return claims, next, wrapDenial(err)
}

// readRound verifies the next page of unverified replicas at each RSE, except RSEs that are in a backoff. more is
// set if any RSE has further pages.
func (r *claimReader) readRound(ctx context.Context) (more bool, err error) {
	if some, _, err := r.listClaimPage(ctx, "", "", 1); err != nil || len(some) == 0 {
		return false, err
	}
	r.forgetOldPauses()
	rses, err := client.Collect(r.cfg.Client.ListRSEs(ctx, r.cfg.RSEExpression))
	for i := 0; i < len(rses) && ctx.Err() == nil; i++ {
		whole := client.UnvouchedReplica{RSE: rses[i].RSE}
		if r.isPaused(whole) {
			continue
		}
		if err := r.readPage(ctx, whole.RSE); err != nil && ctx.Err() == nil {
			r.pause(whole)
			if !errors.Is(err, errNotRecorded) && !errors.Is(err, errElsewhere) {
				r.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "rse", whole.RSE, "error", err)
			}
		}
		if r.cursors[whole.RSE] != "" {
			more = true
		} else if !r.isPaused(whole) {
			r.paused[whole] = readPause{until: time.Now().Add(r.cfg.Idle)}
		}
	}
	return more, err
}

// readPage verifies the next page of an RSE's unverified replicas from untrusted accounts, and reports the correct
// ones to the catalogue. It returns an error if the storage or the catalogue fails.
func (r *claimReader) readPage(ctx context.Context, rse string) error {
	claims, next, err := r.listClaimPage(ctx, rse, r.cursors[rse], claimsPerRound)
	r.cursors[rse] = next
	due, names := map[client.DIDName]client.UnvouchedReplica{}, []client.DIDName(nil)
	for _, c := range claims {
		if name := (client.DIDName{Scope: c.Scope, Name: c.Name}); c.State == "AVAILABLE" && !r.isPaused(c) {
			due[name], names = c, append(names, name)
			r.pause(c)
		}
	}
	if len(names) == 0 {
		return err
	}
	files, err := r.listStored(ctx, rse, names)
	if err != nil {
		return err
	}
	reports := claimReports{verifiedBatch{rse: rse}, map[string]*verifiedBatch{}}
	for i := range files {
		f, c := &files[i], due[files[i].name()]
		if reports.claims.isDue() || f.Bytes > largeFile {
			if err := r.sendReports(ctx, &reports, due); err != nil {
				return err
			}
		}
		switch err = r.readClaim(ctx, f, &reports); {
		case errors.Is(err, errStalled), ctx.Err() != nil:
			return errors.Join(err, r.sendReports(ctx, &reports, due))
		case errors.Is(err, errElsewhere):
		// Log only a replica's first failure, at which its backoff is still at the minimum.
		case err != nil && r.paused[c].length <= r.cfg.Idle:
			r.cfg.Logger.Info("a replica stays unvouched", "file", c.Scope+":"+c.Name, "rse", rse, "claimant", c.Claimant, "error", err)
		}
	}
	return r.sendReports(ctx, &reports, due)
}

// claimReports collects the replicas of untrusted accounts that were read and found correct. It also collects, by RSE,
// the witnesses: the trusted copies that these replicas were compared with.
type claimReports struct {
	claims    verifiedBatch
	witnesses map[string]*verifiedBatch
}

// sendReports reports to the catalogue the replicas of untrusted accounts that were found correct. It first reports
// the trusted copies that they were compared with. For a file without an MD5, that stores the MD5 which the
// untrusted replica must match.
func (r *claimReader) sendReports(ctx context.Context, reports *claimReports, due map[client.DIDName]client.UnvouchedReplica) error {
	for _, rse := range slices.Sorted(maps.Keys(reports.witnesses)) {
		if err := r.sendVerified(ctx, reports.witnesses[rse]); err != nil {
			return err
		}
	}
	files := reports.claims.files
	vouched, err := r.reportVerified(ctx, &reports.claims)
	r.found.vouched.Add(int64(vouched))
	// If the catalogue has accepted every reported replica as verified, none will be read again, so drop their retry
	// backoffs.
	if vouched == len(files) {
		for _, f := range files {
			delete(r.paused, due[client.DIDName{Scope: f.Scope, Name: f.Name}])
		}
	}
	return err
}

// readClaim reads a replica that an untrusted account has registered, and adds it to the reports if it is correct. An
// Adler-32 is easy to forge, so a file without an MD5 or a SHA-256 is also compared with a trusted copy, if the mover
// can reach one.
func (scr *scrubber) readClaim(ctx context.Context, f *storedFile, reports *claimReports) error {
	replica, err := scr.replicas.Find(f.PFNs)
	if err != nil {
		return fmt.Errorf("%w: %w", errElsewhere, err)
	}
	sums, err := scr.readChecksums(ctx, replica, &f.DeletionJob)
	if err != nil {
		return err
	}
	others, err := scr.listVouchedCopies(ctx, f)
	if err != nil {
		return err
	}
	var pfns []string
	for i := range others {
		pfns = append(pfns, others[i].PFNs...)
	}
	// Refuse a replica whose PFN leads to the same stored file as another replica. Detecting that needs a test
	// write to the storage. Ignore all other errors of this test, because a storage that refuses writes can still
	// be read.
	if err := scr.probeShared(ctx, replica, scr.findFiles(pfns)); errors.Is(err, storage.ErrShared) {
		return err
	}
	for i := 0; !hasStrongChecksum(&f.DeletionJob) && i < min(len(others), comparedCopies); i++ {
		theirs, read := scr.readOtherCopy(ctx, &others[i])
		if !read {
			continue
		}
		if theirs != sums {
			return fmt.Errorf("%w: it differs from the replica at %s", storage.ErrDamaged, others[i].RSE)
		}
		if !hasChecksum(&f.DeletionJob) {
			reports.claims.addFile(f, sums, true)
			return nil
		}
		// The replica that was read for comparison may come from an untrusted account too. Report it as verified
		// anyway: the catalogue decides whether to store its MD5 as the file's.
		at := others[i].RSE
		if reports.witnesses[at] == nil {
			reports.witnesses[at] = &verifiedBatch{rse: at}
		}
		reports.witnesses[at].addFile(&others[i], theirs, false)
	}
	if !hasChecksum(&f.DeletionJob) {
		return errors.New("the file has no checksum, and this mover can read no vouched copy to compare it with")
	}
	reports.claims.addFile(f, sums, false)
	return nil
}

// findClaimedRSEs returns the RSEs at which an untrusted account has registered a replica of the file that no
// mover has read.
func (scr *scrubber) findClaimedRSEs(ctx context.Context, file client.DIDName) (map[string]bool, error) {
	rows, err := client.Collect(scr.cfg.Client.Verification(ctx, client.VerificationQuery{Scope: file.Scope, Name: file.Name}))
	if err != nil && !errors.Is(err, client.ErrDenied) {
		return nil, err
	}

	claimed := map[string]bool{}
	for _, row := range rows {
		claimed[row.RSE] = row.Unvouched > 0
	}
	return claimed, nil
}

// listClaims returns up to rememberedReads replicas at an RSE that an untrusted account has registered and no
// mover has read.
func (scr *scrubber) listClaims(ctx context.Context, rse string) (map[client.DIDName]bool, error) {
	claims := map[client.DIDName]bool{}
	for c, err := range scr.cfg.Client.UnvouchedReplicas(ctx, rse) {
		if errors.Is(err, client.ErrDenied) || len(claims) == rememberedReads {
			break
		}
		if err != nil {
			return nil, err
		}
		claims[client.DIDName{Scope: c.Scope, Name: c.Name}] = true
	}
	return claims, nil
}
