package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// A scrub reads the files of an RSE in the order of their names, and begins again at the end. So it comes to those
// first that were not read for longest, and all that it has to keep is where it is.

const (
	// scrubInterval is the interval at which the mover reads files to find damaged ones.
	scrubInterval = 10 * time.Minute
	// scrubFiles is the number of files that the scrub requests at a time.
	scrubFiles = 10
	// largeFile is the size above which the mover first reports the files that it has read: the next one takes time.
	largeFile = 100 << 20
	// longestBreak is the longest time for which a mover catches up after it was stopped, unless one file has more.
	longestBreak = 24 * time.Hour
	// scrubClaim is the time for which other movers leave an RSE to the mover that reads its files. It is
	// longer than that takes, in most cases.
	scrubClaim = time.Hour
	// scrubSection is the section of the configuration that has the places, by RSE. They are options and not attributes of the
	// RSE, because a change of an RSE makes every node read all of them again.
	scrubSection = "scrub"
)

// scrubPlace records the progress of the scrub of an RSE. Its times come from the clocks of movers, and one
// may be far ahead: scrubRSE believes no time that cannot be.
type scrubPlace struct {
	// Read is the time up to which the scrub has done its scheduled reading.
	Read time.Time `json:"read"`
	// Next is the position of the next files to read, or "" for the first ones.
	Next string `json:"next"`
	// Reader is the mover that reads files there now, "" for none. After Until, another one may do so.
	Reader string    `json:"reader,omitempty"`
	Until  time.Time `json:"until,omitzero"`
}

// scrub reads some files at each RSE now and then, so that each is read once in the time Config.Scrub.
func (m *Mover) scrub(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var reading scrubs
	defer reading.work.Wait()
	interval := func() time.Duration { return scrubInterval - rand.N(time.Minute) } // movers that were started together do not stay so
	err := m.repeat(ctx, interval, "the RSEs whose files are to be read are not known", func(ctx context.Context) error { return m.scrubEach(ctx, &reading) })
	if err != nil {
		stop()
	}
	return err
}

// scrubs are the RSEs at which files are being read.
type scrubs struct {
	rses sync.Map
	work sync.WaitGroup
}

// scrubEach begins to read at all RSEs at the same time, one file of each. It leaves out those where it has not ended since the
// last time: a slow storage does not keep the others.
func (m *Mover) scrubEach(ctx context.Context, reading *scrubs) error {
	m.folders(ctx) // opens those that have come back
	rses, err := collect(m.cfg.Client.ListRSEs(ctx, m.cfg.RSEExpression))
	if err != nil {
		return err
	}
	for _, rse := range rses {
		if _, busy := reading.rses.LoadOrStore(rse.RSE, true); busy {
			continue
		}
		reading.work.Go(func() {
			defer reading.rses.Delete(rse.RSE)
			err := m.scrubRSE(ctx, rse.RSE)
			switch {
			case errors.Is(err, client.ErrDenied) && m.cfg.RSEExpression == "": // the RSE of another site
				return
			case errors.Is(err, errElsewhere):
				m.found.unreached.Add(1)
			case err != nil && ctx.Err() == nil:
				m.found.unfinished.Add(1)
			}
			if last, _ := m.told.Swap(rse.RSE, fmt.Sprint(err)); err != nil && ctx.Err() == nil && last != err.Error() && !errors.Is(err, errElsewhere) {
				m.cfg.Logger.Warn("files are not read to find damaged ones; the mover tries again later", "rse", rse.RSE, "error", err)
			}
		})
	}
	return nil
}

// errElsewhere is an RSE that this mover does not reach. Another one reads its files.
var errElsewhere = errors.New("not within reach of this mover")

// scrubRSE reads as many files at an RSE as are due, unless another mover does so. It ends earlier if that takes too long, or at
// the last file.
func (m *Mover) scrubRSE(ctx context.Context, rse string) error {
	began := time.Now()
	place := scrubPlace{Read: began.Add(-scrubInterval)}
	err := m.cfg.Client.Reading(client.Reads{Level: client.Linearizable}).GetOption(ctx, scrubSection, rse, &place)
	first := errors.Is(err, client.ErrNotFound)
	if err != nil && !first || began.Before(place.Until) && place.Until.Before(began.Add(2*scrubClaim)) {
		return err
	}
	if place.Read.After(began) {
		place.Read, first = began, true
	}
	files, err := m.countFiles(ctx, rse)
	if err != nil || files == 0 {
		return err
	}
	each := m.cfg.Scrub / time.Duration(files) // the time in which one file is to be read
	if earliest := began.Add(-max(longestBreak, each)); place.Read.Before(earliest) {
		place.Read = earliest
	}
	if m.cfg.Once && began.Sub(place.Read) >= m.cfg.Scrub { // all files are due, also those before the place
		place.Next = ""
	}
	place.Reader = ""
	run := &scrubRun{verified: verifiedBatch{rse: rse}}
	err = errors.Join(m.scrubDue(ctx, run, &place, began, each), m.sendVerified(ctx, &run.verified))
	if place.Reader == "" && (err != nil || !first) { // the first time counts from now on, even if no file is due
		return err
	}
	place.Reader, place.Until = "", time.Time{}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastReports)
	defer cancel()
	return errors.Join(err, m.cfg.Client.SetOption(ctx, scrubSection, rse, place))
}

// scrubDue reads the files that are due since a place, and moves the place. It claims the RSE before the first one.
func (m *Mover) scrubDue(ctx context.Context, run *scrubRun, place *scrubPlace, began time.Time, each time.Duration) error {
	rse := run.verified.rse
	for ctx.Err() == nil && (m.cfg.Once || time.Since(began) < scrubInterval) {
		due := int64(began.Sub(place.Read) / max(each, 1))
		if due <= 0 {
			return nil
		}
		size := int(min(due, scrubFiles))
		files, next, err := m.scrubPage(ctx, rse, place.Next, size)
		if err != nil {
			return err
		}
		if place.Reader == "" {
			claim := scrubPlace{Read: place.Read, Next: place.Next, Reader: m.name, Until: began.Add(scrubClaim)}
			if err := m.cfg.Client.SetOption(ctx, scrubSection, rse, claim); err != nil {
				return err
			}
			*place = claim
			if run.claims, err = m.claimsAt(ctx, rse); err != nil {
				return err
			}
		}
		for i := range files {
			if err := m.scrubFile(ctx, &files[i], run); err != nil {
				return err // they are read again later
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
func (m *Mover) countFiles(ctx context.Context, rse string) (files uint64, err error) {
	for usage, err := range m.cfg.Client.RSEUsage(ctx, rse) {
		if err != nil {
			return 0, err
		}
		if usage.Source == "rucio" && usage.Files != nil {
			files = *usage.Files
		}
	}
	return files, nil
}

// scrubPage returns the next files at an RSE, and where those behind them begin. The error is errElsewhere if the mover
// reaches neither one of them nor one of the first files there.
func (m *Mover) scrubPage(ctx context.Context, rse, after string, size int) (files []storedFile, next string, err error) {
	files, next, err = m.page(ctx, rse, after, size)
	if errors.Is(err, client.ErrInvalid) && after != "" { // another version of the catalogue has made the place
		files, next, err = m.page(ctx, rse, "", size)
	}
	reached := func(f storedFile) bool {
		_, failed := m.replicas.Find(f.PFNs)
		return failed == nil
	}
	if err != nil || len(files) == 0 || slices.ContainsFunc(files, reached) {
		return files, next, err
	}
	first, _, err := m.page(ctx, rse, "", scrubFiles)
	if err == nil && !slices.ContainsFunc(first, reached) {
		err = errElsewhere
	}
	return files, next, err
}

// scrubRun is one turn of a scrub at an RSE.
type scrubRun struct {
	verified verifiedBatch
	claims   map[client.DIDName]bool
}

// scrubFile reads a file. It returns an error only if the storage or the catalogue fails, and not the file alone.
func (m *Mover) scrubFile(ctx context.Context, f *storedFile, run *scrubRun) error {
	if run.claims[f.name()] { // readClaims reads it
		return nil
	}
	if run.verified.isDue() || f.Bytes > largeFile {
		if err := m.sendVerified(ctx, &run.verified); err != nil {
			return err
		}
	}
	found := m.examine(ctx, f, &run.verified)
	var answer *client.Error
	if ctx.Err() != nil || errors.As(found, &answer) && !refused(answer) && !errors.Is(answer, client.ErrBlocked) {
		return cmp.Or(found, ctx.Err())
	}
	if found != nil && !errors.Is(found, errDeclared) {
		if there, err := m.stored(ctx, f.RSE, []client.DIDName{f.name()}); err != nil || len(there) == 0 {
			return err // it has been deleted
		}
	}
	m.found.count(f, found)
	m.logFinding(f, found)
	if found == nil || slices.ContainsFunc([]error{errChanged, errDisputed, storage.ErrDamaged, storage.ErrMissing}, func(about error) bool {
		return errors.Is(found, about)
	}) {
		return nil
	}
	if broken := m.findWhole(ctx, f); broken != nil {
		return errors.Join(found, broken)
	}
	return nil
}
