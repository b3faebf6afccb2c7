package copycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/catalogue/storedpath"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

var errChanged = errors.New("the file has changed during the upload")

func (f *localFile) inTheWay() error {
	return conflictError("the storage has another file at " + f.pfn + ": choose other names with --prefix, or another RSE with --rse")
}

// inspectDestination checks the destination path of a file before the file is registered, and returns an error if other
// content is there. A replica must never point at an unrelated file, which a mover would replace or delete.
func (u *upload) inspectDestination(ctx context.Context, f *localFile) error {
	replica, err := u.replicas.Find(u.usable(u.to.RSE.RSE, []string{f.pfn}))
	if err != nil {
		return err
	}
	f.at = replica.(storage.Stored)
	f.mayBeCut = f.resumed && u.to.keepsCutUploads()
	err = u.checkStored(ctx, f)
	if f.stored = err == nil; errors.Is(err, storage.ErrMissing) {
		return u.checkOutsideInputs(f)
	}
	if errors.Is(err, f.inTheWay()) {
		return u.explainObstacle(ctx, f)
	}
	return err
}

// explainObstacle returns the error for other content at the path of a file. If that is an earlier content of the file,
// which can stay in the trash for good, the error names its entry.
func (u *upload) explainObstacle(ctx context.Context, f *localFile) error {
	explained := f.inTheWay()
	query := client.TrashQuery{Scope: f.did.Scope, Name: f.did.Name}
	_ = mover.EachTrashEntry(ctx, u.api, query, func(e *client.TrashEntry) error { // without the list, the plain error is still true
		if e.TrashPath == e.Path && u.isEntryAt(e, signedurl.Strip(f.pfn)) {
			explained = fmt.Errorf("%w; that file is in the trash, so an administrator can also destroy it with %s",
				f.inTheWay(), shell.Command("dapple trash empty %s", e.ID))
		}
		return nil
	})
	return explained
}

// inspectAgain checks the files that the storage had before their registration. Until then, a mover could remove them.
func (u *upload) inspectAgain(ctx context.Context, batch []*localFile) error {
	stored := filterFiles(batch, func(f *localFile) bool { return f.stored })
	purging, isKnown := u.findPurging(ctx, stored)

	return u.inParallel(func(ctx context.Context, f *localFile) (err error) {
		if !isKnown || purging[f.did] {
			err = u.checkNotPurging(ctx, f)
		}
		if err == nil {
			err = u.inspectDestination(ctx, f)
		}

		f.unwritten = errors.As(err, new(conflictError))
		return err
	})(ctx, stored)
}

// entriesPerFile is the number of trash entries that cost about as much as a request for one file.
const entriesPerFile = 20

// findPurging returns the names of which a mover is purging a copy, by one request for the common prefix of some files.
// isKnown is false if that request fails, or lists so many entries that a request per file is cheaper.
func (u *upload) findPurging(ctx context.Context, files []*localFile) (purging map[client.DIDName]bool, isKnown bool) {
	if len(files) == 0 {
		return nil, false
	}

	prefix := files[0].did.Name
	for _, f := range files {
		for !strings.HasPrefix(f.did.Name, prefix) {
			_, size := utf8.DecodeLastRuneInString(prefix)
			prefix = prefix[:len(prefix)-size]
		}
	}

	purging, left := map[client.DIDName]bool{}, entriesPerFile*len(files)
	for e, err := range u.api.ListTrash(ctx, client.TrashQuery{Scope: u.dataset.Scope, Prefix: prefix}) {
		if err != nil {
			return nil, false
		}
		if left == 0 {
			return nil, false
		}

		left--
		if e.State == client.TrashPurging {
			purging[client.DIDName{Scope: e.Scope, Name: e.Name}] = true
		}
	}

	return purging, true
}

// checkNotPurging returns an error if a mover is to purge the stored file at the destination. That mover may have looked
// for replicas at the path before the registration, and may delete the file after every look of this command.
func (u *upload) checkNotPurging(ctx context.Context, f *localFile) error {
	return mover.EachTrashEntry(ctx, u.api, client.TrashQuery{Scope: f.did.Scope, Name: f.did.Name}, func(e *client.TrashEntry) error {
		if e.State != client.TrashPurging || !u.isEntryAt(e, signedurl.Strip(f.pfn)) {
			return nil
		}
		return conflictError("a mover is purging the deleted file at " + f.pfn + ": run the command again when the mover has finished. If none runs, start one with dapple mover --once")
	})
}

// writeIfRemoved uploads a file that the storage had, if it is gone now that its replica is available. The registration
// does not stop a mover that has already leased the deletion, and that mover may die before it reports the deletion.
func (u *upload) writeIfRemoved(ctx context.Context, f *localFile) error {
	if !f.stored {
		return nil
	}

	err := u.checkSize(ctx, f, u.to.RSE.RSE, f.at)
	if !errors.Is(err, storage.ErrMissing) {
		return err
	}

	f.stored, f.vanished = false, true
	return u.writeFile(ctx, f)
}

// checkStored runs compareStored as a transfer of its own.
func (u *upload) checkStored(ctx context.Context, f *localFile) error {
	return u.storages.runTransfer(ctx, u.to.RSE.RSE, f.at, func(ctx context.Context, w *watchdog.Watchdog) error {
		return u.compareStored(ctx, f, w)
	})
}

// compareStored returns nil if the storage has the file, and storage.ErrMissing if the path is free. Some servers
// keep the first bytes of an interrupted upload under the final name. compareStored deletes such a partial file.
func (u *upload) compareStored(ctx context.Context, f *localFile, w *watchdog.Watchdog) error {
	info, err := f.at.Stat(ctx)
	if err != nil {
		return err
	}
	size := uint64(info.Size)
	if size > f.Bytes || size < f.Bytes && !f.mayBeCut {
		return f.inTheWay()
	}
	want := f.Sums
	if size < f.Bytes {
		if want, err = f.hashPrefix(ctx, w, size); err != nil {
			return err
		}
	}
	body, err := f.at.Open(ctx, true)
	if err != nil {
		return err
	}
	defer body.Close()
	got, err := checksum.Read(w.Reader(body), size+1)
	switch {
	case err != nil:
		return err
	case compareSums(got, want) != nil:
		return f.inTheWay()
	case size == f.Bytes:
		return nil
	}
	if err := u.checkNotInTrash(ctx, f); err != nil {
		return err
	}
	if err := f.at.Delete(ctx); err != nil {
		return err
	}
	return storage.ErrMissing
}

// checkNotInTrash returns an error unless no trash entry names the stored file at the destination. The outdated copy of a
// file that has only grown looks like a partial upload. It asks for the file's entries at all RSEs, which may share the
// storage, and for the entries of all files at this RSE.
func (u *upload) checkNotInTrash(ctx context.Context, f *localFile) error {
	refuse := func(e *client.TrashEntry) error {
		if !u.isEntryAt(e, signedurl.Strip(f.pfn)) {
			return nil
		}
		return conflictError("the storage has a file of the trash at " + f.pfn + ", such as the earlier content: " +
			"let a mover make this copy, or choose another RSE with --rse")
	}
	if err := mover.EachTrashEntry(ctx, u.api, client.TrashQuery{Scope: f.did.Scope, Name: f.did.Name}, refuse); err != nil {
		return err
	}
	return mover.EachTrashEntry(ctx, u.api, client.TrashQuery{RSEExpression: u.to.RSE.RSE}, refuse)
}

// isEntryAt reports whether a PFN leads to the original path of a trash entry. The entry has PFNs only for reading.
func (u *upload) isEntryAt(e *client.TrashEntry, pfn string) bool {
	for _, inTrash := range e.TrashPFNs {
		if storedpath.IsSame(pfn, strings.TrimSuffix(inTrash, strings.TrimLeft(e.TrashPath, "/"))+e.Path) {
			return true
		}
	}
	return e.RSE == u.to.RSE.RSE && storedpath.IsSame(pfn, pfnAt(&u.to.protocol, e.Path))
}

// confirmUpload fails a file that has left the storage together with its replica, because a person has deleted it.
func (u *upload) confirmUpload(ctx context.Context, f *localFile) error {
	f.resumed, f.mayBeCut = false, false
	err := u.checkStored(ctx, f)
	if f.unwritten = errors.Is(err, storage.ErrMissing); f.unwritten {
		return errors.New("it was deleted during the upload: run the command again")
	}
	return err
}

func (f *localFile) openFile(ctx context.Context) (io.ReadCloser, error) {
	file, err := filetree.Await(ctx, f.path, func() (*os.File, error) { return os.Open(f.path) })
	if err != nil {
		return nil, err
	}
	return filetree.Guarded(ctx, f.path, file), nil
}

func (f *localFile) hashPrefix(ctx context.Context, w *watchdog.Watchdog, size uint64) (filetree.Sums, error) {
	file, err := f.openFile(ctx)
	if err != nil {
		return filetree.Sums{}, err
	}
	defer file.Close()
	return checksum.Read(w.Reader(file), size)
}

func neverDisplace(context.Context) error { return storage.ErrExists }

// writeFile uploads a file unless the storage has it. It never replaces a file.
func (u *upload) writeFile(ctx context.Context, f *localFile) error {
	if f.stored {
		return nil
	}
	original, err := filetree.Await(ctx, f.path, func() (os.FileInfo, error) { return os.Stat(f.path) })
	if f.unwritten = err != nil; f.unwritten {
		return err
	}
	if f.replaces != 0 {
		original = withoutTime{original}
	}
	if err = u.sendFile(ctx, f, original); ctx.Err() == nil && mayBeDisturbed(err) {
		if found := u.checkStored(ctx, f); found == nil {
			err = nil
		} else if errors.Is(found, storage.ErrMissing) {
			err = u.sendFile(ctx, f, original)
		}
	}
	f.copied = err == nil
	if errors.As(err, new(conflictError)) {
		f.unwritten = true
	} else if err != nil && !errors.Is(err, errStalled) {
		f.unwritten = errors.Is(u.storages.runTransfer(ctx, u.to.RSE.RSE, f.at, func(ctx context.Context, _ *watchdog.Watchdog) error {
			_, err := f.at.Stat(ctx)
			return err
		}), storage.ErrMissing)
	}
	return err
}

// mayBeDisturbed reports whether a write may have failed because a second run of the same upload has deleted its temporary
// file, as the leftover of a killed run. Storages report that in many ways, so it excludes the known other causes.
func mayBeDisturbed(err error) bool {
	return err != nil && !errors.As(err, new(conflictError)) && !errors.Is(err, errStalled) && !errors.Is(err, errChanged) &&
		!storage.IsFull(err) && !storage.IsRefused(err) && !storage.IsUnanswered(err)
}

func (u *upload) sendFile(ctx context.Context, f *localFile, original os.FileInfo) error {
	return u.storages.runTransfer(ctx, u.to.RSE.RSE, f.at, func(ctx context.Context, w *watchdog.Watchdog) error {
		err := f.at.Write(ctx, storage.Content{
			Size: int64(f.Bytes), Adler32: f.Adler32, Resumable: true, Writer: u.writer, Original: original,
			Open: func() (io.ReadCloser, error) { return u.openChecked(ctx, f, w) },
			Progress: func(int64) error {
				w.Step()
				return w.Err()
			},
			Compare:  func(r io.Reader) error { return checksum.Check(w.Reader(r), f.Sums, storage.ErrDamaged) },
			Mine:     func(context.Context) bool { return true },
			Displace: neverDisplace,
		})
		if errors.Is(err, storage.ErrExists) { // another run may have written the same file
			if found := u.compareStored(ctx, f, w); !errors.Is(found, storage.ErrMissing) {
				return found
			}
		}
		return err
	})
}

// openChecked opens a local file for upload. If the content differs from the registered checksums, the reader
// fails and withholds the last bytes, so that a server cannot store the content as a complete file.
func (u *upload) openChecked(ctx context.Context, f *localFile, w *watchdog.Watchdog) (io.ReadCloser, error) {
	file, err := f.openFile(ctx)
	if err != nil {
		return nil, err
	}
	counted := watchdog.Observe(w.Reader(file), func(n int) error {
		u.report.moved.Add(int64(n))
		return nil
	})
	checked := checksum.NewReader(counted, f.Sums, func(*checksum.Mismatch) error { return fmt.Errorf("%s: %w", f.path, errChanged) })
	return struct {
		io.Reader
		io.Closer
	}{checked, file}, nil
}
