package mover

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A mover at another site may keep a file in its trash, because it cannot read the copy at this site. The catalogue
// lists such copies, and this mover reads them as a scrub does: one at a time, with the same reports.

// awaitedReader verifies the copies that purges wait for.
type awaitedReader struct {
	*scrubber
	// readPauses has the backoff of each copy that was tried. A key with only an RSE pauses all copies at that RSE.
	readPauses[client.AwaitedCopy]
	cursor string
	// verified is set once the catalogue has accepted a verification.
	verified bool
}

// servesSite reports whether the mover works for its RSEs, and not for one command that a person waits for.
func (cfg *Config) servesSite() bool {
	return cfg.Scrub > 0 || (cfg.Copy && !cfg.OnlyToFolders) || (cfg.Delete && !cfg.KeepTrash)
}

// readAwaited verifies the awaited copies at the mover's RSEs until the context ends, in at most a quarter of its time.
// With Config.Once, it tries each copy once, without pauses. It reports whether it has verified any.
func (scr *scrubber) readAwaited(ctx context.Context) bool {
	r := awaitedReader{scrubber: scr, readPauses: newReadPauses[client.AwaitedCopy](&scr.cfg)}
	for logged := ""; ctx.Err() == nil; {
		began := time.Now()
		err := r.readPage(ctx)
		// The queues of jobs report a refusal of the account or its RSEs.
		if err != nil && ctx.Err() == nil && !isFinalRefusal(err) && err.Error() != logged {
			logged = err.Error()
			scr.cfg.Logger.Warn("copies that purges wait for are not read; the mover tries again later", "error", err)
		}

		rest := claimRest * time.Since(began)
		switch isLastPage := r.cursor == ""; {
		case scr.cfg.Once && isLastPage:
			return r.verified
		case isLastPage:
			r.forgetOldPauses()
			sleep(ctx, max(rest, scr.cfg.Idle))
		case !scr.cfg.Once:
			sleep(ctx, rest)
		}
	}
	return r.verified
}

// readPage verifies the next page of awaited copies.
func (r *awaitedReader) readPage(ctx context.Context) error {
	copies, next, err := r.cfg.Client.AwaitedCopies(ctx, r.cfg.RSEExpression, r.cursor)
	r.cursor = next
	if err != nil {
		return err
	}

	due := map[string][]client.DIDName{}
	for _, c := range copies {
		if !r.isPaused(c) && !r.isPaused(client.AwaitedCopy{RSE: c.RSE}) {
			due[c.RSE] = append(due[c.RSE], c.DIDName)
			r.pause(c)
		}
	}

	var failures []error
	for _, rse := range slices.Sorted(maps.Keys(due)) {
		if err := r.readAt(ctx, rse, due[rse]); err != nil {
			r.pause(client.AwaitedCopy{RSE: rse})
			failures = append(failures, err)
		}
	}
	return errors.Join(failures...)
}

// readAt verifies the copies of files at an RSE. It returns an error if the storage or the catalogue fails.
func (r *awaitedReader) readAt(ctx context.Context, rse string, names []client.DIDName) error {
	files, err := r.listStored(ctx, rse, names)
	if err != nil {
		return err
	}

	batch := &verifiedBatch{rse: rse}
	for i := range files {
		f := &files[i]
		if batch.isDue() || f.Bytes > largeFile {
			if err := r.report(ctx, batch); err != nil {
				return err
			}
		}
		if err := r.readCopy(ctx, f, batch); err != nil {
			return errors.Join(err, r.report(ctx, batch))
		}
	}
	return r.report(ctx, batch)
}

// readCopy adds a copy to the batch if it is right. It skips a copy that is for another mover.
func (r *awaitedReader) readCopy(ctx context.Context, f *storedFile, batch *verifiedBatch) error {
	if len(r.findFiles(f.PFNs)) == 0 {
		return nil
	}
	// A folder with the same path on this host may be another site's storage.
	if err := r.markers.checkStorage(ctx, f.RSE); err != nil {
		return err
	}

	found := r.examineFile(ctx, f, batch)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(found, errStalled):
		return found
	case isOutOfReach(found) || storage.LacksLogin(found):
		r.cfg.Logger.Debug("a copy that a purge waits for is out of reach", "file", f.Scope+":"+f.Name, "rse", f.RSE, "error", found)
	default:
		r.found.countResult(f, found)
		r.logFinding(f, found)
	}
	return nil
}

func (r *awaitedReader) report(ctx context.Context, batch *verifiedBatch) error {
	accepted, err := r.reportVerified(ctx, batch)
	r.verified = r.verified || accepted > 0
	return err
}
