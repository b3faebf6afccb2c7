package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"
)

// folderReplica is a Replica on this host.
type folderReplica struct {
	folder *folder
	root   fencedRoot
	name   string // the file's path relative to root
	path   string // the file's full path on this host
}

// inFolders returns the file that a URL names in one of the folders.
func (r *Replicas) inFolders(u *url.URL) (Replica, error) {
	clean := path.Clean("/" + u.Path)
	for _, f := range r.folders {
		name, below := strings.CutPrefix(clean, f.path+"/")
		if !below {
			continue
		}
		if f.isHanging() {
			return nil, fmt.Errorf("%s: the mover's folder %s cannot be used, because %w", clean, f.path, errNoAnswer)
		}
		root := f.currentRoot()
		if root == nil {
			return nil, fmt.Errorf("%s: the mover's folder %s is missing", clean, f.path)
		}
		return &folderReplica{f, r.withFences(f, root, path.Dir(clean)), name, clean}, nil
	}
	return nil, fmt.Errorf("%s is in none of the mover's folders", clean)
}

// Hangs reports whether one of the files is on a local disk that has not yet responded to the last availability
// check (Replicas.Folders). Calls that use such a file may never return.
func Hangs(files ...Replica) bool {
	return slices.ContainsFunc(files, func(file Replica) bool {
		local, is := file.(*folderReplica)
		return is && local.folder.isHanging()
	})
}

func (r *folderReplica) Open(_ context.Context, exact bool) (io.ReadCloser, error) {
	file, err := r.root.OpenFile(r.name, os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missingError{err}
	}
	if err != nil {
		return nil, r.explainLink(err)
	}
	if !exact {
		return file, nil
	}
	if info, err := file.Stat(); err == nil && info.IsDir() {
		_, err = r.statRegularFile()
		return nil, errors.Join(cmp.Or[error](err, syscall.EISDIR), file.Close())
	}
	dropCache(file)
	return file, nil
}

// explainLink adds the cause to the error that os.Root returns for a symbolic link that leaves the root.
// Package os has no value for that error.
func (r *folderReplica) explainLink(err error) error {
	if err != nil && strings.Contains(err.Error(), "path escapes from parent") {
		return fmt.Errorf("%s is behind a symbolic link that is absolute or leads out of %s: mount the disk in the place of the link: %w",
			r.path, path.Join(r.folder.path, r.root.fence), err)
	}
	return err
}

func (r *folderReplica) Write(ctx context.Context, c Content) error {
	if err := r.probe(ctx, func(name string) error { return checkApart(ctx, c.From, r.path, name) }); err != nil {
		return err
	}
	source, err := c.Open()
	if err != nil {
		return err
	}
	defer source.Close()
	folder := path.Dir(r.name)
	if r.root.outer.lookUpAtOnce(folder+"/.") != nil {
		if err := r.root.MkdirAll(folder, folderMode); err != nil {
			return r.explainLink(err)
		}
	}
	// On a disk that ignores case, refuse an existing folder whose name differs in case: a storage check would list the
	// file under a path that no replica has.
	if err := r.respellEmptyFolders(folder); err != nil {
		return err
	}
	if c.Resumable {
		r.removeParts()
	}
	part := path.Join(folder, c.partName(r.name))
	mode, modified := c.modeAndTime()
	return replaceFile(r.root, part, mode, func(file *os.File) error {
		_, err := Copy(file, source)
		if !modified.IsZero() && setModifiedAtOnce(file, modified) != nil {
			_ = r.root.setModified(part, modified) // some file systems store no times
		}
		return err
	}, func() error {
		// The write may have blocked for days on a hanging disk, and the job may now belong to another mover.
		if ctx.Err() != nil && !c.Mine(context.WithoutCancel(ctx)) {
			return fmt.Errorf("%s is not written, because another mover may have made the copy: %w", r.path, context.Cause(ctx))
		}
		if c.Displace == nil {
			return r.root.renameBeside(part, r.name, (*os.Root).Rename)
		}
		err := c.claimName(ctx, func() error { return r.takeName(part) })
		if err == nil && (c.duplicate || c.Resumable && !c.SyncLater) {
			r.syncFolder()
		}
		return err
	})
}

// takeName renames the temporary file part to the file's final name. It returns ErrExists if that name is in use.
func (r *folderReplica) takeName(part string) error {
	err := r.root.RenameNew(part, r.name)
	if errors.Is(err, ErrExists) && r.removeEmptyFolders() {
		return r.root.RenameNew(part, r.name)
	}
	return err
}

// modeAndTime returns the mode and the modification time (or the zero time) for a new local copy. A copy of a local
// original keeps its restricted permissions and its time. A time in the future is dropped: movers treat a file that
// was modified after its arrival as edited by a user, so they would not recognize damage to that copy.
func (c *Content) modeAndTime() (mode fs.FileMode, modified time.Time) {
	mode, original := 0o644, c.Original
	if from, local := c.From.(*folderReplica); local {
		// If the source file has disappeared since it was opened, its permissions are unknown. Let only the owner
		// read the copy.
		if original, _ = from.root.Stat(from.name); original == nil {
			return 0o600, modified
		}
		mode &= AllowedRights(from)
	}
	if original == nil {
		return mode, modified
	}
	if original.ModTime().Before(time.Now()) {
		modified = original.ModTime()
	}
	return mode & (original.Mode() | 0o600), modified
}

// replaceFile writes a file under the temporary name part, so that no reader sees half of it, syncs it, and calls
// rename to give it its final name. After an error, it deletes the temporary file.
func replaceFile(root fencedRoot, part string, mode fs.FileMode, write func(*os.File) error, rename func() error) error {
	// O_NONBLOCK has no effect on a regular file, but saves the calls in which package os would set and clear it.
	file, err := root.OpenFile(part, os.O_CREATE|os.O_EXCL|os.O_WRONLY|syscall.O_NONBLOCK, mode)
	if err != nil {
		return err
	}
	if err = write(file); err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = rename()
	}
	if err != nil {
		return errors.Join(err, ignoreMissing(root.Remove(part)))
	}
	return nil
}

func (r *folderReplica) Delete(ctx context.Context) error {
	if err := r.removeFile(ctx); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return checkLinks(r.name, r.root.Stat, r.root.Lstat)
}

// removeFile deletes the file, unless ctx has ended. It checks ctx only after it has opened the parent folder,
// because opening blocks while a disk hangs. By the time it returns, another mover may have taken over the job and
// made a new copy at this path, which must not be deleted.
func (r *folderReplica) removeFile(ctx context.Context) error {
	folder, err := within(r.root, path.Dir(r.name), (*os.Root).OpenRoot)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }() // a folder handle has nothing to flush
	if ctx.Err() != nil {
		return fmt.Errorf("%s is not deleted, because another mover may have made a new copy: %w", r.path, context.Cause(ctx))
	}
	return folder.Remove(path.Base(r.name))
}

// Confirm rechecks shown, the error of an earlier access to the file. It returns nil if the fault lies with the file
// itself and not with its storage. For ErrMissing, the file's folder must exist, which rules out an unmounted disk,
// and the name must still be absent. It accepts all other errors without a check.
func (r *folderReplica) Confirm(_ context.Context, shown error) error {
	if !errors.Is(shown, ErrMissing) {
		return nil
	}
	if _, err := r.root.Stat(path.Dir(r.name)); err != nil {
		return fmt.Errorf("%s is missing with its folder: mount its disk, or make the folder if it is gone for good: %w", r.path, err)
	}
	if _, err := r.root.Lstat(r.name); !errors.Is(err, fs.ErrNotExist) && r.listEmptyFolders() == nil {
		return cmp.Or(err, fmt.Errorf("%s was missing and is there, or is a symbolic link that leads nowhere", r.path))
	}
	return nil
}

func (r *folderReplica) IsFolder(context.Context) (bool, error) {
	info, err := r.root.Lstat(r.name)
	return err == nil && info.IsDir(), ignoreMissing(err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
