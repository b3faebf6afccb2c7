package copycmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// confirmStored checks that the storage really has the files that the catalogue lists as available, because users delete
// their originals once put reports them as stored. It uploads again the files that the destination has lost. Their
// replicas need no change.
func (u *upload) confirmStored(ctx context.Context, batch []*localFile) error {
	known := filterFiles(batch, func(f *localFile) bool { return f.err == nil && f.available })
	if err := u.inParallel(u.findCopy)(ctx, known); err != nil {
		return err
	}
	here := filterFiles(known, func(f *localFile) bool { return f.err == nil && f.known.States[u.to.RSE.RSE] == "AVAILABLE" })
	if err := u.keepFiles(ctx, here); err != nil {
		return err
	}
	vanished := filterFiles(here, func(f *localFile) bool { return f.err == nil && f.vanished })
	if err := u.removeParts(ctx, vanished); err != nil {
		return err
	}
	return u.inParallel(u.writeFile)(ctx, vanished)
}

// findCopy looks for a stored copy that makes the upload of a file unnecessary, and sets f.foundAt to its RSE. If
// the destination has an available replica, it checks that stored file. Otherwise it looks at other RSEs: it checks
// the file if it is in a local folder that the user has allowed, and trusts the catalogue for all other storage.
// At another RSE, the file that is being uploaded does not count as a copy.
func (u *upload) findCopy(ctx context.Context, f *localFile) error {
	if here := u.to.RSE.RSE; f.known.States[here] == "AVAILABLE" {
		f.foundAt = here
		if f.at = u.findStoredFile(f, here, u.to.protocol.Scheme); f.at == nil {
			return nil
		}
		err := u.checkSize(ctx, f, here, f.at)
		if f.vanished = errors.Is(err, storage.ErrMissing); f.vanished {
			return nil
		}
		if r, reported := f.held[here]; err == nil && reported && !r.Good {
			return u.checkStored(ctx, f)
		}
		return err
	}
	for _, rse := range slices.Sorted(maps.Keys(f.known.States)) {
		if f.known.States[rse] != "AVAILABLE" || !u.isSafeAt(ctx, f, rse) || u.mayBeSource(ctx, f, rse) {
			continue
		}
		if at := u.findStoredFile(f, rse, "file"); at == nil || u.checkSize(ctx, f, rse, at) == nil {
			f.foundAt = rse
			return nil
		}
	}
	f.available = false
	return nil
}

// isSafeAt reports whether a file's replica at an RSE other than the destination is good and will be kept, which
// makes an upload unnecessary. A rule of another dataset does not count as keeping it: deleting that dataset would
// then delete a file of the dataset being uploaded.
func (u *upload) isSafeAt(ctx context.Context, f *localFile, rse string) bool {
	r, reported := f.held[rse]
	switch {
	case reported && (!r.Good || r.Tombstone != ""):
		return false
	case r.Stays() || len(u.ruled[rse]) > 0:
		return true
	}
	missing, err := keeping.MissingRule(ctx, u.api, f.did, u.account, rse)
	return err == nil && missing == ""
}

// recheckReplicas verifies that the files are still available, now that they are attached to the dataset: a mover may
// have begun to delete a replica before a rule locked it. It also protects the files that needed no upload, because the
// dataset's rule may be stuck or may have chosen another RSE.
func (u *upload) recheckReplicas(ctx context.Context, batch []*localFile) error {
	if len(batch) == 0 {
		return nil
	}
	now, err := locations.Replicas(ctx, u.api, didsOf(batch))
	if err != nil {
		return err
	}
	return u.inParallel(func(ctx context.Context, f *localFile) error {
		held := now[f.did]
		if r := held[u.to.RSE.RSE]; f.available && r.State == "AVAILABLE" && r.Tombstone != "" {
			if err := u.keepKnown(ctx, f); err != nil {
				return err
			}
			again, err := locations.Replicas(ctx, u.api, didsOf([]*localFile{f}))
			if err != nil {
				return err
			}
			held = again[f.did]
		}

		if rse := u.holderOf(f); held[rse].State != "AVAILABLE" {
			return fmt.Errorf("its copy at %s is no longer available: run the command again", rse)
		}
		return nil
	})(ctx, batch)
}

// findStoredFile returns a handle for the stored replica of f at an RSE, and sets f.pfn to its URL. It returns nil
// if this host cannot reach the replica with the given URL scheme.
func (u *upload) findStoredFile(f *localFile, rse, scheme string) storage.Stored {
	for _, pfn := range u.usable(rse, slices.Clone(f.known.RSEs[rse])) {
		if !strings.HasPrefix(pfn, scheme+"://") {
			continue
		}
		if replica, err := u.replicas.Find([]string{pfn}); err == nil {
			f.pfn = pfn
			return replica.(storage.Stored)
		}
	}
	return nil
}

// checkSize returns an error unless a copy has the right size. It reports a faulty copy that put does not upload again.
func (u *upload) checkSize(ctx context.Context, f *localFile, rse string, at storage.Stored) error {
	err := u.storages.runTransfer(ctx, rse, at, func(ctx context.Context, _ *watchdog.Watchdog) error {
		info, err := at.Stat(ctx)
		if err == nil && uint64(info.Size) != f.Bytes {
			return conflictError(fmt.Sprintf("its copy at %s has %d bytes instead of %d: upload it to another RSE with --rse, and run dapple verify",
				rse, info.Size, f.Bytes))
		}
		return err
	})
	isMissingElsewhere := errors.Is(err, storage.ErrMissing) && rse != u.to.RSE.RSE
	if f.known != nil && (isMissingElsewhere || errors.As(err, new(conflictError))) {
		u.reportFault(f.known, rse, f.pfn, missingOrDamaged)
	}
	return err
}
