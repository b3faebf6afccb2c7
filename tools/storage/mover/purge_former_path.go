package mover

import (
	"context"
	"errors"
	"slices"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// After a move to the trash, a server's cache may still serve the file under its former path. The trashed file would
// then pass for its own other copy.

var errMayBeCached = &keptError{
	reason:        "it may be the last copy, because the equal file at its former path is not newer, and may come from a cache",
	irreplaceable: true,
}

// dropCachedCopies removes from a job the remaining copies that may be the trashed file itself. users are the replicas
// at its former path. It returns errMayBeCached if it has removed all copies.
func (w *trashWork) dropCachedCopies(ctx context.Context, f *trashedFile, users []pathUser) error {
	if f.Remaining == nil || f.isUnmoved() || storage.InFolder(f.file) {
		return nil
	}
	elsewhere := slices.DeleteFunc(slices.Clone(f.Remaining.Copies), func(other remainingCopy) bool { return w.isAtFormerPath(f, other, users) })
	if len(elsewhere) == len(f.Remaining.Copies) {
		return nil
	}
	cached, err := w.mayBeCached(ctx, f)
	switch {
	case err != nil:
		return err
	case !cached:
		return nil
	case len(elsewhere) == 0:
		return errMayBeCached
	}
	f.Remaining.Copies = elsewhere
	return nil
}

// isAtFormerPath reports whether a copy has the address that the trashed file had. users also show that for a copy
// that is read through another protocol.
func (w *trashWork) isAtFormerPath(f *trashedFile, other remainingCopy, users []pathUser) bool {
	isPlace := func(file storage.Replica) bool { return storage.SameFile(file, f.place) }
	isCopy := func(u pathUser) bool {
		return u.RSE == other.RSE && u.Scope == f.Remaining.Scope && u.Name == f.Remaining.Name
	}
	return slices.ContainsFunc(w.findFiles(other.PFNs), isPlace) || slices.ContainsFunc(users, isCopy)
}

// mayBeCached returns false if the former path has a newer file, or if the trashed file lacks the remaining copies'
// content, as after a repair.
func (w *trashWork) mayBeCached(ctx context.Context, f *trashedFile) (bool, error) {
	if uint64(f.info.Size) != f.Remaining.Bytes {
		return false, nil
	}
	there, err := w.describeFile(ctx, f.place)
	if err != nil && !errors.Is(err, storage.ErrMissing) {
		return false, err
	}
	if !f.info.Modified.IsZero() && there.Modified.After(f.info.Modified) {
		return false, nil
	}
	if slices.ContainsFunc(f.Remaining.Copies, func(other remainingCopy) bool { return other.Tape && other.RSE == f.RSE }) {
		return true, nil // a purge reads no tape
	}
	// A file that cannot be read may have any content.
	_, err = w.readChecksums(ctx, f.file, &f.Remaining.DeletionJob)
	return !errors.Is(err, storage.ErrDamaged), context.Cause(ctx)
}
