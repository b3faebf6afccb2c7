package mover

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// quarantineBatch is the number of quarantined files that the mover deletes and then removes from the
	// catalogue's quarantine list in one request.
	quarantineBatch = 100
	// quarantineInterval is the interval at which the mover looks for quarantined files.
	quarantineInterval = 10 * time.Minute
)

// emptyQuarantines deletes quarantined files at intervals until the context ends. With Config.Once, it makes one
// pass.
func (del *deleter) emptyQuarantines(ctx context.Context) error {
	return del.repeatWork(ctx, func() time.Duration { return quarantineInterval }, "quarantined files are not deleted", del.emptyEachQuarantine)
}

func (del *deleter) emptyEachQuarantine(ctx context.Context) error {
	del.refreshFolders(ctx) // reopens the local storage folders that were missing and have reappeared
	usable, err := del.cfg.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	until := time.Now().Add(-del.cfg.Quarantined)
	rses, err := client.Collect(del.cfg.Client.ListRSEs(ctx, del.cfg.RSEExpression))
	if err != nil {
		return err
	}
	var (
		allowed bool
		denied  error
	)
	for _, rse := range rses {
		err := del.emptyQuarantine(ctx, rse.RSE, until, func(pfns []string) []string { return usable(rse.RSE, pfns) })
		switch {
		case err == nil, errors.Is(err, client.ErrNotFound): // "not found" is no failure: the RSE may have been deleted meanwhile
			allowed = true
		// A denial at one RSE is expected: the mover's account may have permission only at other RSEs.
		case errors.Is(err, client.ErrDenied):
			denied = err
		case ctx.Err() != nil:
			return err
		default:
			allowed = true
			del.failed.Add(1)
			del.cfg.Logger.Warn("quarantined files are not deleted at one RSE", "rse", rse.RSE, "error", err)
		}
	}
	if allowed {
		return nil
	}
	return denied
}

// emptyQuarantine deletes the files at an RSE that were quarantined no later than until. usable filters each
// file's PFNs down to those that the mover may use.
func (del *deleter) emptyQuarantine(ctx context.Context, rse string, until time.Time, usable func(pfns []string) []string) error {
	files, err := client.Collect(del.cfg.Client.ListQuarantined(ctx, rse, until))
	if err != nil {
		return err
	}
	if slices.ContainsFunc(files, func(f client.QuarantinedFile) bool { return len(f.PFNs) == 0 }) {
		del.cfg.Logger.Warn("quarantined files stay: the RSE is not available for deletions, or has no protocol for them", "rse", rse, "files", len(files))
		return nil
	}
	// Leave the files that this mover cannot reach to another mover.
	files = slices.DeleteFunc(files, func(f client.QuarantinedFile) bool { return len(usable(f.PFNs)) == 0 })
	for batch := range slices.Chunk(files, quarantineBatch) {
		if err := del.learnFences(ctx); err != nil {
			return err
		}
		if err := del.deleteQuarantined(ctx, rse, batch, usable); err != nil {
			return err
		}
	}
	return nil
}

// deleteQuarantined deletes quarantined files at an RSE, and removes them from the catalogue's quarantine list. A
// file that a replica or a trash entry names is only removed from the list.
func (del *deleter) deleteQuarantined(ctx context.Context, rse string, files []client.QuarantinedFile, usable func(pfns []string) []string) error {
	var (
		mu   sync.Mutex
		done []string
		work errgroup.Group
	)
	work.SetLimit(del.cfg.Parallel)
	for _, file := range files {
		work.Go(func() error {
			deleted, err := del.deleteDarkFile(ctx, &file, usable(file.PFNs))
			if err != nil && ctx.Err() == nil {
				del.failed.Add(1)
				if errors.Is(err, errNotDark) {
					del.abandoned.Add(1)
				}
				del.cfg.Logger.Warn("quarantined file is not deleted", "path", file.Path, "rse", rse, "error", err)
			}
			if err != nil && !errors.Is(err, errNotDark) {
				return nil
			}
			if deleted {
				del.deleted.Add(1)
			}
			mu.Lock()
			defer mu.Unlock()
			done = append(done, file.Path)
			return nil
		})
	}
	_ = work.Wait() // the goroutines always return nil, so that one failed deletion does not stop the others
	if len(done) == 0 {
		return ctx.Err()
	}
	// Remove the deleted files from the quarantine list even if the mover is stopping.
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	return del.cfg.Client.ReleaseQuarantined(ending, rse, done)
}

// errNotDark is the error for a stored file that has changed since it was quarantined as unknown to the catalogue.
// The file is not deleted, only removed from the quarantine list. A later storage check finds it again.
var errNotDark = errors.New("it has changed since it was quarantined, and leaves the quarantine")

// deleteDarkFile moves a quarantined file (a stored file that the catalogue did not know) to the trash. It keeps
// the file and returns false if a replica or a trash entry names the file.
func (del *deleter) deleteDarkFile(ctx context.Context, dark *client.QuarantinedFile, pfns []string) (deleted bool, err error) {
	file, pfn, err := del.findFile(pfns)
	if err != nil {
		return false, err
	}
	if del.silentDeletions.isSilent(dark.RSE) {
		return false, errSilent
	}
	if err := del.markers.checkStorage(ctx, dark.RSE); err != nil {
		return false, err
	}
	used, err := del.isDarkFileUsed(ctx, dark, pfn)
	if err != nil || used {
		return false, err
	}
	deleted, err = del.trashDarkFile(ctx, dark, file, pfn)
	del.noteFileResult(ctx, &del.silentDeletions, &client.Job{Name: dark.Path, RSE: dark.RSE}, file, err)
	return deleted && err == nil, err
}

func (del *deleter) trashDarkFile(ctx context.Context, dark *client.QuarantinedFile, file storage.Stored, pfn string) (deleted bool, err error) {
	info, err := del.describeOwnFile(ctx, file)
	switch {
	case errors.Is(err, storage.ErrMissing):
		return true, nil
	case errors.Is(err, storage.ErrShared):
		return false, errNotDark
	case err != nil:
		return false, err
	}
	if dark.CreatedMicros == 0 {
		return false, missingFieldError("created_us")
	}
	hasOtherSize := dark.Bytes > 0 && dark.Bytes != uint64(info.Size)
	if hasOtherSize || modifiedSince(info, dark.CreatedMicros) {
		return false, errNotDark
	}
	entry, err := del.addTrash(ctx, trashRequest{RSE: dark.RSE, Path: dark.Path}, info)
	if err != nil {
		return false, err
	}
	if entry.ID == 0 { // a quarantined file gets an entry even if the trash is off
		return false, missingFieldError("id")
	}
	moved, err := del.moveToTrash(ctx, entry, file, pfn, info)
	if err != nil {
		return false, err
	}
	// A client may have registered the file just before the move. In that case, move the file back.
	ctx, cancel := extendContext(ctx, lastLease)
	defer cancel()
	used, err := del.isDarkFileUsed(ctx, dark, pfn)
	stays, failed := false, error(nil)
	switch {
	case used || err != nil:
		failed = del.renameFile(ctx, moved, file, info.Size)
	case entry.Trash == trashOff:
		failed = del.purgeFile(ctx, &purgeCandidate{file: moved, others: entry.Remaining})
	default:
		stays = true
	}
	if stays = stays || failed != nil; stays {
		del.trashed.Add(1)
	} else {
		del.removeFolders(ctx, moved)
	}
	del.confirmTrash(ctx, entry.newReport(stays))
	return !used, cmp.Or(err, failed)
}

// isDarkFileUsed reports whether a quarantined file is a replica at any RSE, or belongs to the trash, inside or
// outside its folder.
func (del *deleter) isDarkFileUsed(ctx context.Context, dark *client.QuarantinedFile, pfn string) (bool, error) {
	if inTrash(pfn) {
		return true, nil
	}

	use, err := del.findPathUse(ctx, pathQuery{RSE: dark.RSE, PFNs: []string{pfn}, InTrash: true})
	if err != nil {
		return false, err
	}
	return len(use.Replicas) > 0 || len(use.InTrash) > 0, nil
}
