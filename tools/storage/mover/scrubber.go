package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// scrubber reads stored files, and tells the catalogue whether they are intact, changed or damaged. It changes no
// stored file. It is safe for concurrent use.
type scrubber struct {
	*worker
	// name is a random id that distinguishes this mover from others that scrub the same RSEs.
	name string
	// suspects is a queue of replicas to verify. Each was the source of a copy, and delivered wrong content or
	// none.
	suspects chan client.Job
	// intactFiles has the smallest *storedFile that was found intact at each RSE. findIntactFile reads it again to
	// tell a damaged file from a broken storage.
	intactFiles sync.Map
	// damagedAt holds, for each file whose only copy was found damaged, the time of that finding.
	damagedAt sync.Map
	// scrubErrors has the last error of the scrub, by RSE, so that the error is logged once.
	scrubErrors sync.Map
	// denial is the latest refusal to store a scrub's progress.
	denial atomic.Pointer[error]
	// silentReads tracks the RSEs whose storage has not responded to a read of a file.
	silentReads silences
	// declared counts the replicas that the scrubber has declared damaged.
	declared atomic.Int64
}

// A scrub reads the files of an RSE in the order of their names, and starts over after the last one. So it always
// reads the least recently read file next, and its only state is a cursor.

const (
	// scrubInterval is the interval at which the mover reads files to find damaged ones.
	scrubInterval = 10 * time.Minute
	// scrubFiles is the number of files that the scrub requests at a time.
	scrubFiles = 10
	// largeFile is the size in bytes above which reading a file takes long. Before it reads such a file, the mover
	// reports the files that it has verified so far to the catalogue.
	largeFile = 100 << 20
	// longestBreak limits how much missed scrubbing a mover catches up on after downtime. If an RSE has so few
	// files that they become due for verification less often than this, the limit is the interval between two of
	// them.
	longestBreak = 24 * time.Hour
	// scrubClaim is the time for which a mover reserves the scrub of an RSE, so that other movers skip it. It is
	// longer than most calls of scrubRSE take.
	scrubClaim = time.Hour
	// scrubSection is the section of the catalogue's configuration (/config) that stores the progress of each RSE's
	// scrub. The progress is not an RSE attribute, because a change of an RSE makes every node read all RSEs again.
	scrubSection = "scrub"
)

// scrubCursor records the progress of the scrub of an RSE. Its times come from the clocks of movers, so scrubRSE
// ignores those that are too far in the future.
type scrubCursor struct {
	// Read is the time up to which the scrub (the periodic verification of an RSE's files) has kept its schedule:
	// all files that were due for verification by this time have been read.
	Read time.Time `json:"read"`
	// Next is the pagination cursor at which the scrub continues in the list of the RSE's files, or "" for the
	// start.
	Next string `json:"next"`
	// Reader names the mover that has reserved the scrub of this RSE, or is "" if none has. The reservation expires
	// at Until, and another mover may then take over.
	Reader string    `json:"reader,omitempty"`
	Until  time.Time `json:"until,omitzero"`
}

// scrubRepeatedly reads some files at each RSE now and then, so that each is read once in the time Config.Scrub.
func (scr *scrubber) scrubRepeatedly(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var reading scrubs
	defer reading.work.Wait()
	// Add jitter, so that movers that were started together do not keep scrubbing at the same moments.
	interval := func() time.Duration { return scrubInterval - rand.N(time.Minute) }
	err := scr.repeatWork(ctx, interval, "the RSEs whose files are to be read are not known", func(ctx context.Context) error { return scr.scrubEachRSE(ctx, &reading) })
	if err != nil {
		stop()
	}
	return err
}

// scrubs tracks the RSEs that this mover is scrubbing now, and their goroutines.
type scrubs struct {
	rses sync.Map
	work sync.WaitGroup
}

// scrubEachRSE starts scrubRSE for each RSE at which the previous call has ended. The calls run concurrently, so
// that a slow storage does not delay the others.
func (scr *scrubber) scrubEachRSE(ctx context.Context, reading *scrubs) error {
	scr.refreshFolders(ctx) // reopens folders that were missing and have reappeared
	rses, err := client.Collect(scr.cfg.Client.ListRSEs(ctx, scr.cfg.RSEExpression))
	if err != nil {
		return err
	}
	for _, rse := range rses {
		if _, busy := reading.rses.LoadOrStore(rse.RSE, true); busy {
			continue
		}
		reading.work.Go(func() {
			defer reading.rses.Delete(rse.RSE)
			err := scr.scrubRSE(ctx, rse.RSE)
			switch {
			// This mover is not restricted to certain RSEs, so it also tries those of other sites. They are no failure.
			case errors.Is(err, errOtherSite) && scr.cfg.RSEExpression == "":
				return
			case errors.Is(err, errElsewhere):
				scr.found.unreached.Add(1)
			case err != nil && ctx.Err() == nil:
				scr.found.unfinished.Add(1)
			}
			if last, _ := scr.scrubErrors.Swap(rse.RSE, fmt.Sprint(err)); err != nil && ctx.Err() == nil && last != err.Error() && !errors.Is(err, errElsewhere) {
				scr.cfg.Logger.Warn("files are not read to find damaged ones; the mover tries again later", "rse", rse.RSE, "error", err)
			}
		})
	}
	return nil
}

// errElsewhere is the error for an RSE that this mover cannot reach.
var errElsewhere = errors.New("not within reach of this mover")

// errOtherSite is the error for an RSE whose progress the account may not even read.
var errOtherSite = errors.New("the account is not a mover of this RSE")

// scrubRSE reads the files at an RSE that are due, unless another mover is scrubbing the RSE. It stops early after
// the RSE's last file or, without Config.Once, after scrubInterval.
func (scr *scrubber) scrubRSE(ctx context.Context, rse string) error {
	began := time.Now()
	place := scrubCursor{Read: began.Add(-scrubInterval)}
	err := scr.cfg.Client.GetOption(ctx, scrubSection, rse, &place)
	if errors.Is(err, client.ErrDenied) {
		return fmt.Errorf("%w: %w", errOtherSite, err)
	}
	first := errors.Is(err, client.ErrNotFound)
	if err != nil && !first || began.Before(place.Until) && place.Until.Before(began.Add(2*scrubClaim)) {
		return err
	}
	if place.Read.After(began) {
		place.Read, first = began, true
	}
	files, err := scr.countFiles(ctx, rse)
	if err != nil || files == 0 {
		return err
	}
	// Spread the reads evenly over the scrub period: one more file becomes due after each such interval.
	each := scr.cfg.Scrub / time.Duration(files)
	if earliest := began.Add(-max(longestBreak, each)); place.Read.Before(earliest) {
		place.Read = earliest
	}
	// If a whole scrub period has passed, all files are due, so start again from the first file.
	if scr.cfg.Once && began.Sub(place.Read) >= scr.cfg.Scrub {
		place.Next = ""
	}
	place.Reader = ""
	run := &scrubRun{verified: verifiedBatch{rse: rse}}
	err = errors.Join(scr.scrubDue(ctx, run, &place, began, each), scr.sendVerified(ctx, &run.verified))
	// Save the cursor (the scrub's progress) only if this mover has reserved the RSE, or if this is the RSE's first
	// scrub. The first saved cursor sets the time from which files become due for reading, so it is needed even if
	// no file was read.
	if place.Reader == "" && (err != nil || !first) {
		return err
	}
	place.Reader, place.Until = "", time.Time{}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	return errors.Join(err, scr.storeCursor(ctx, rse, place))
}

// storeCursor stores the progress of an RSE's scrub, and remembers a denial, as an API key gets it.
func (scr *scrubber) storeCursor(ctx context.Context, rse string, place scrubCursor) error {
	err := scr.cfg.Client.SetOption(ctx, scrubSection, rse, place)
	if errors.Is(err, client.ErrDenied) {
		// Callers take ErrDenied for an account that is no mover, so the error only has its text.
		err = errors.New("the scrub may not store its progress, so it reads no files; use a password instead of an API key: " + err.Error())
		scr.denial.Store(&err)
	}
	return err
}

// denied returns the error of a scrub that may not store its progress, or nil.
func (scr *scrubber) denied() error {
	if err := scr.denial.Load(); err != nil {
		return *err
	}
	return nil
}

// scrubDue reads the files of an RSE that are due for verification, and advances place, the scrub's cursor. The
// parameter each is the interval at which one more file becomes due. Before it reads the first file, scrubDue
// reserves the RSE, so that other movers skip it.
func (scr *scrubber) scrubDue(ctx context.Context, run *scrubRun, place *scrubCursor, began time.Time, each time.Duration) error {
	rse := run.verified.rse
	for ctx.Err() == nil && (scr.cfg.Once || time.Since(began) < scrubInterval) {
		due := int64(began.Sub(place.Read) / max(each, 1))
		if due <= 0 {
			return nil
		}
		size := int(min(due, scrubFiles))
		files, next, err := scr.scrubPage(ctx, rse, place.Next, size)
		if err != nil {
			return err
		}
		if place.Reader == "" {
			claim := scrubCursor{Read: place.Read, Next: place.Next, Reader: scr.name, Until: began.Add(scrubClaim)}
			if err := scr.storeCursor(ctx, rse, claim); err != nil {
				return err
			}
			*place = claim
			if run.claims, err = scr.listClaims(ctx, rse); err != nil {
				return err
			}
		}
		for i := range files {
			if err := scr.scrubFile(ctx, &files[i], run); err != nil {
				return err // the cursor has not advanced, so a later scrub reads this page again
			}
		}
		place.Read, place.Next = place.Read.Add(time.Duration(size)*each), next
		if next == "" {
			return nil
		}
	}
	return nil
}

// countFiles returns how many replicas the catalogue has at an RSE.
func (scr *scrubber) countFiles(ctx context.Context, rse string) (files uint64, err error) {
	for usage, err := range scr.cfg.Client.RSEUsage(ctx, rse) {
		if err != nil {
			return 0, err
		}
		if usage.Source == "rucio" && usage.Files != nil {
			files = *usage.Files
		}
	}
	return files, nil
}

// scrubPage returns the next page of files to verify at an RSE, and the cursor for the following page. It returns
// errElsewhere if the mover can reach no file of this page and no file of the RSE's first page.
func (scr *scrubber) scrubPage(ctx context.Context, rse, after string, size int) (files []storedFile, next string, err error) {
	files, next, err = scr.listPage(ctx, rse, after, size)
	// The catalogue may reject a pagination cursor that was saved from another version of it. In that case, list the
	// RSE's files from the start.
	if errors.Is(err, client.ErrInvalid) && after != "" {
		files, next, err = scr.listPage(ctx, rse, "", size)
	}
	reached := func(f storedFile) bool {
		_, failed := scr.replicas.Find(f.PFNs)
		return failed == nil
	}
	if err != nil || len(files) == 0 || slices.ContainsFunc(files, reached) {
		return files, next, err
	}
	first, _, err := scr.listPage(ctx, rse, "", scrubFiles)
	if err == nil && !slices.ContainsFunc(first, reached) {
		err = errElsewhere
	}
	return files, next, err
}

// scrubRun holds the state of one call of scrubRSE.
type scrubRun struct {
	verified verifiedBatch
	claims   map[client.DIDName]bool
}

// scrubFile reads a stored file to verify it. It returns an error only if the whole storage or the catalogue fails.
// A problem with this one file is not an error.
func (scr *scrubber) scrubFile(ctx context.Context, f *storedFile, run *scrubRun) error {
	// Skip a replica that an untrusted account has registered, because a separate loop of the mover verifies those.
	if run.claims[f.name()] {
		return nil
	}
	if run.verified.isDue() || f.Bytes > largeFile {
		if err := scr.sendVerified(ctx, &run.verified); err != nil {
			return err
		}
	}
	found := scr.examineFile(ctx, f, &run.verified)
	var answer *client.Error
	if ctx.Err() != nil || errors.As(found, &answer) && !isFinalRefusal(answer) && !errors.Is(answer, client.ErrBlocked) {
		return cmp.Or(found, ctx.Err())
	}
	if found != nil && !errors.Is(found, errDeclared) {
		if there, err := scr.listStored(ctx, f.RSE, []client.DIDName{f.name()}); err != nil || len(there) == 0 {
			return err // the replica was deleted after it was listed, or the lookup failed
		}
	}
	scr.found.countResult(f, found)
	scr.logFinding(f, found)
	if found == nil || slices.ContainsFunc([]error{errChanged, errDisputed, errUnreadable, storage.ErrDamaged, storage.ErrMissing}, func(about error) bool {
		return errors.Is(found, about)
	}) {
		return nil
	}
	if broken := scr.findIntactFile(ctx, f); broken != nil {
		return errors.Join(found, broken)
	}
	return nil
}
