package mover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// A replica that only a stranger has registered counts as a copy once a mover has read it. If its file is missing
// or wrong, it only stays unvouched: a stranger's word must not make a mover declare, repair or delete anything.

const (
	// claimsPerRound is the maximum number of unvouched replicas of an RSE that are read before those of the next RSE.
	claimsPerRound = 100
	// claimRest is the mover's pause after a round, as a multiple of the round's duration. So unvouched
	// files, which any account can add, keep one reader busy for a quarter of the time at most.
	claimRest = 3
	// longestClaimPause is the maximum delay before a missing or wrong replica is read again. The pause
	// doubles with each attempt.
	longestClaimPause = 6 * time.Hour
	// comparedCopies is the maximum number of other replicas that are read for comparison with a replica.
	comparedCopies = 3
	// rememberedClaims is the maximum number of unvouched replicas that the mover remembers.
	rememberedClaims = 100_000
)

// claimPause is the time for which the mover does not read an unvouched replica, or any such replica at an RSE.
type claimPause struct {
	until  time.Time
	length time.Duration
}

// claimReader reads unvouched replicas, one at a time.
type claimReader struct {
	*scrubber
	// paused has the replicas that have failed, and under the name of an RSE alone those of other movers.
	paused map[client.UnvouchedReplica]claimPause
}

// readClaims reads the unvouched replicas at the mover's RSEs until the context ends or, with Once, each one once.
func (scr *scrubber) readClaims(ctx context.Context) {
	r := claimReader{scr, map[client.UnvouchedReplica]claimPause{}}
	for said := ""; ctx.Err() == nil; {
		began := time.Now()
		tried, err := r.readRound(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, errNotRecorded) && err.Error() != said {
			said = err.Error()
			scr.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "error", err)
		}
		rest := claimRest * time.Since(began)
		switch {
		case scr.cfg.Once && (tried == 0 || err != nil || len(r.paused) >= rememberedClaims):
			return
		case scr.cfg.Once:
			continue
		case tried == 0:
			rest = max(rest, scr.cfg.Idle)
		}
		sleep(ctx, rest)
	}
}

func (r *claimReader) isPaused(c client.UnvouchedReplica) bool {
	pause, found := r.paused[c]
	return found && (r.cfg.Once || time.Now().Before(pause.until))
}

func (r *claimReader) pauseClaim(c client.UnvouchedReplica) {
	last, found := r.paused[c]
	if found || len(r.paused) < rememberedClaims {
		length := min(max(2*last.length, r.cfg.Idle), longestClaimPause)
		r.paused[c] = claimPause{time.Now().Add(length), length}
	}
}

// listDueClaims returns the next replicas to read, by RSE.
func (r *claimReader) listDueClaims(ctx context.Context) (map[string][]client.UnvouchedReplica, error) {
	all, stay := map[string][]client.UnvouchedReplica{}, map[client.UnvouchedReplica]claimPause{}
	err := r.level10.sendIfSupported(func() error {
		for c, err := range r.cfg.Client.UnvouchedReplicas(ctx, "") {
			if err != nil {
				return err
			}
			whole := client.UnvouchedReplica{RSE: c.RSE}
			for _, key := range [...]client.UnvouchedReplica{c, whole} {
				if pause, found := r.paused[key]; found {
					stay[key] = pause
				}
			}
			if c.State == "AVAILABLE" && len(all[c.RSE]) < claimsPerRound && !r.isPaused(c) && !r.isPaused(whole) {
				all[c.RSE] = append(all[c.RSE], c)
			}
		}
		r.paused = stay
		return nil
	})
	return all, err
}

// readRound reads some replicas at each RSE, and returns how many it has tried.
func (r *claimReader) readRound(ctx context.Context) (tried int, err error) {
	due, err := r.listDueClaims(ctx)
	if err != nil || len(due) == 0 {
		return 0, err
	}
	rses, err := client.Collect(r.cfg.Client.ListRSEs(ctx, r.cfg.RSEExpression))
	for _, rse := range rses {
		claims := due[rse.RSE]
		if len(claims) == 0 || ctx.Err() != nil {
			continue
		}
		tried += len(claims)
		for _, c := range claims { // one that is vouched for leaves the list
			r.pauseClaim(c)
		}
		if err := r.readAt(ctx, rse.RSE, claims); err != nil && ctx.Err() == nil {
			r.pauseClaim(client.UnvouchedReplica{RSE: rse.RSE})
			if !errors.Is(err, errNotRecorded) && !errors.Is(err, errElsewhere) {
				r.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "rse", rse.RSE, "error", err)
			}
		}
	}
	return tried, err
}

// readAt reads unvouched replicas at one RSE, and reports the correct ones. It returns an error if the storage or
// the catalogue fails.
func (r *claimReader) readAt(ctx context.Context, rse string, claims []client.UnvouchedReplica) error {
	for _, c := range claims {
		files, err := r.listStored(ctx, rse, []client.DIDName{{Scope: c.Scope, Name: c.Name}})
		if err != nil {
			return err
		}
		if len(files) == 0 {
			continue
		}
		batch := verifiedBatch{rse: rse}
		switch err = r.readClaim(ctx, &files[0], &batch); {
		case errors.Is(err, errStalled), ctx.Err() != nil:
			return err
		case errors.Is(err, errElsewhere):
		case err != nil && r.paused[c].length <= r.cfg.Idle: // the first time
			r.cfg.Logger.Info("a replica stays unvouched", "file", c.Scope+":"+c.Name, "rse", rse, "claimant", c.Claimant, "error", err)
		}
		vouched, err := r.reportVerified(ctx, &batch)
		if err != nil {
			return err
		}
		r.found.vouched.Add(int64(vouched))
	}
	return nil
}

// readClaim reads an unvouched replica, and adds it to the batch if it is right. Other content with a given Adler-32
// is easy to make, so a file without an MD5 is compared with a vouched copy, if one is within reach.
func (scr *scrubber) readClaim(ctx context.Context, f *storedFile, batch *verifiedBatch) error {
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
	if err := scr.probeShared(ctx, replica, scr.findFiles(pfns)); errors.Is(err, storage.ErrShared) { // a storage that takes no probe can still be read
		return err
	}
	for i := 0; f.MD5 == "" && i < min(len(others), comparedCopies); i++ {
		theirs, read := scr.readOtherCopy(ctx, &others[i])
		if !read {
			continue
		}
		if theirs != sums {
			return fmt.Errorf("%w: it differs from the replica at %s", storage.ErrDamaged, others[i].RSE)
		}
		if !hasChecksum(&f.DeletionJob) {
			batch.addFile(f, sums, true)
			return nil
		}
		// The other replica may have come from a stranger too. Only the catalogue knows whether it can give the file an MD5.
		witness := verifiedBatch{rse: others[i].RSE}
		witness.addFile(&others[i], theirs, false)
		if err := scr.sendVerified(ctx, &witness); err != nil {
			return err
		}
	}
	if !hasChecksum(&f.DeletionJob) {
		return errors.New("the file has no checksum, and this mover can read no vouched copy to compare it with")
	}
	batch.addFile(f, sums, false)
	return nil
}

// findClaimedRSEs returns the RSEs at which the replica of a file is unvouched.
func (scr *scrubber) findClaimedRSEs(ctx context.Context, file client.DIDName) (map[string]bool, error) {
	claimed := map[string]bool{}
	err := scr.level10.sendIfSupported(func() error {
		rows, err := client.Collect(scr.cfg.Client.Verification(ctx, client.VerificationQuery{Scope: file.Scope, Name: file.Name}))
		for _, row := range rows {
			claimed[row.RSE] = row.Unvouched > 0
		}
		return err
	})
	if errors.Is(err, errNotRecorded) { // all replicas of such a catalogue count as vouched for
		err = nil
	}
	return claimed, err
}

// listClaims returns the unvouched replicas at an RSE, up to rememberedClaims.
func (scr *scrubber) listClaims(ctx context.Context, rse string) (map[client.DIDName]bool, error) {
	claims := map[client.DIDName]bool{}
	err := scr.level10.sendIfSupported(func() error {
		for c, err := range scr.cfg.Client.UnvouchedReplicas(ctx, rse) {
			if err != nil || len(claims) == rememberedClaims {
				return err
			}
			claims[client.DIDName{Scope: c.Scope, Name: c.Name}] = true
		}
		return nil
	})
	if errors.Is(err, errNotRecorded) {
		err = nil
	}
	return claims, err
}
