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

// claimPause is the time for which a replica, or an RSE, is left alone.
type claimPause struct {
	until  time.Time
	length time.Duration
}

// claimReader reads unvouched replicas, one at a time.
type claimReader struct {
	*Mover
	// paused has the replicas that have failed, and under the name of an RSE alone those of other movers.
	paused map[client.UnvouchedReplica]claimPause
}

// readClaims reads the unvouched replicas at the mover's RSEs until the context ends or, with Once, each one once.
func (m *Mover) readClaims(ctx context.Context) {
	r := claimReader{m, map[client.UnvouchedReplica]claimPause{}}
	for said := ""; ctx.Err() == nil; {
		began := time.Now()
		tried, err := r.round(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, errNotRecorded) && err.Error() != said {
			said = err.Error()
			m.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "error", err)
		}
		rest := claimRest * time.Since(began)
		switch {
		case m.cfg.Once && (tried == 0 || err != nil || len(r.paused) >= rememberedClaims):
			return
		case m.cfg.Once:
			continue
		case tried == 0:
			rest = max(rest, m.cfg.Idle)
		}
		sleep(ctx, rest)
	}
}

func (r *claimReader) isPaused(c client.UnvouchedReplica) bool {
	pause, found := r.paused[c]
	return found && (r.cfg.Once || time.Now().Before(pause.until))
}

func (r *claimReader) pause(c client.UnvouchedReplica) {
	last, found := r.paused[c]
	if found || len(r.paused) < rememberedClaims {
		length := min(max(2*last.length, r.cfg.Idle), longestClaimPause)
		r.paused[c] = claimPause{time.Now().Add(length), length}
	}
}

// due returns the next replicas to read, by RSE.
func (r *claimReader) due(ctx context.Context) (map[string][]client.UnvouchedReplica, error) {
	all, stay := map[string][]client.UnvouchedReplica{}, map[client.UnvouchedReplica]claimPause{}
	err := r.level10.ask(func() error {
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

// round reads some replicas at each RSE, and returns how many it has tried.
func (r *claimReader) round(ctx context.Context) (tried int, err error) {
	due, err := r.due(ctx)
	if err != nil || len(due) == 0 {
		return 0, err
	}
	rses, err := collect(r.cfg.Client.ListRSEs(ctx, r.cfg.RSEExpression))
	for _, rse := range rses {
		claims := due[rse.RSE]
		if len(claims) == 0 || ctx.Err() != nil {
			continue
		}
		tried += len(claims)
		for _, c := range claims { // one that is vouched for leaves the list
			r.pause(c)
		}
		if err := r.readAt(ctx, rse.RSE, claims); err != nil && ctx.Err() == nil {
			r.pause(client.UnvouchedReplica{RSE: rse.RSE})
			if !errors.Is(err, errNotRecorded) && !errors.Is(err, errElsewhere) {
				r.cfg.Logger.Warn("unvouched replicas are not read; the mover tries again later", "rse", rse.RSE, "error", err)
			}
		}
	}
	return tried, err
}

// readAt reads replicas at one RSE. It returns an error if it is no use to read others there.
func (r *claimReader) readAt(ctx context.Context, rse string, claims []client.UnvouchedReplica) error {
	for _, c := range claims {
		files, err := r.stored(ctx, rse, []client.DIDName{{Scope: c.Scope, Name: c.Name}})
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
func (m *Mover) readClaim(ctx context.Context, f *storedFile, batch *verifiedBatch) error {
	replica, err := m.replicas.Find(f.PFNs)
	if err != nil {
		return fmt.Errorf("%w: %w", errElsewhere, err)
	}
	sums, err := m.readChecksums(ctx, replica, &f.DeletionJob)
	if err != nil {
		return err
	}
	others, err := m.vouchedCopies(ctx, f)
	if err != nil {
		return err
	}
	var pfns []string
	for i := range others {
		pfns = append(pfns, others[i].PFNs...)
	}
	if err := m.probeShared(ctx, replica, m.findAll(pfns)); errors.Is(err, storage.ErrShared) { // a storage that takes no probe can still be read
		return err
	}
	for i := 0; f.MD5 == "" && i < min(len(others), comparedCopies); i++ {
		theirs, read := m.readOther(ctx, &others[i])
		if !read {
			continue
		}
		if theirs != sums {
			return fmt.Errorf("%w: it differs from the replica at %s", storage.ErrDamaged, others[i].RSE)
		}
		if !hasChecksum(&f.DeletionJob) {
			batch.add(f, sums, true)
			return nil
		}
		// The other replica may have come from a stranger too. Only the catalogue knows whether it can give the file an MD5.
		witness := verifiedBatch{rse: others[i].RSE}
		witness.add(&others[i], theirs, false)
		if err := m.sendVerified(ctx, &witness); err != nil {
			return err
		}
	}
	if !hasChecksum(&f.DeletionJob) {
		return errors.New("the file has no checksum, and this mover can read no vouched copy to compare it with")
	}
	batch.add(f, sums, false)
	return nil
}

// claimedAt returns the RSEs at which the replica of a file is unvouched.
func (m *Mover) claimedAt(ctx context.Context, file client.DIDName) (map[string]bool, error) {
	claimed := map[string]bool{}
	err := m.level10.ask(func() error {
		rows, err := collect(m.cfg.Client.Verification(ctx, client.VerificationQuery{Scope: file.Scope, Name: file.Name}))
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

// claimsAt returns the unvouched replicas at an RSE, up to rememberedClaims.
func (m *Mover) claimsAt(ctx context.Context, rse string) (map[client.DIDName]bool, error) {
	claims := map[client.DIDName]bool{}
	err := m.level10.ask(func() error {
		for c, err := range m.cfg.Client.UnvouchedReplicas(ctx, rse) {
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
