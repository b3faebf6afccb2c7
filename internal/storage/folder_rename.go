package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Stat returns the file's size and modification time. It follows symbolic links. A broken link inside a trash
// folder counts as an empty file, so that it can be purged. An empty folder counts as a missing file.
func (r *folderReplica) Stat(context.Context) (Info, error) {
	info, err := r.statRegularFile()
	if errors.Is(err, fs.ErrNotExist) && strings.Contains(r.path, "/"+TrashFolder+"/") {
		if _, noLink := r.root.Readlink(r.name); noLink == nil {
			return Info{}, nil
		}
	}
	if err != nil {
		return Info{}, err
	}
	return Info{Size: info.Size(), Modified: info.ModTime()}, nil
}

func (r *folderReplica) statRegularFile() (fs.FileInfo, error) {
	if r.root.outer.isAbsent(r.name) {
		return nil, missingError{&fs.PathError{Op: "statat", Path: r.name, Err: syscall.ENOENT}}
	}
	info, err := r.root.Stat(r.name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if broken := checkLinks(r.name, r.root.Stat, r.root.Lstat); broken != nil {
			return nil, broken
		}
		return nil, missingError{err}
	case err == nil && info.IsDir() && r.listEmptyFolders() != nil:
		return nil, missingError{fmt.Errorf("%s is an empty folder", r.path)}
	case err == nil && !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is a folder or a device, not a file", r.path)
	}
	return info, r.explainLink(err)
}

func (r *folderReplica) Rename(ctx context.Context, to Stored) error {
	target, local := to.(*folderReplica)
	if !local {
		return errOtherStorage
	}
	info, err := r.statRegularFile()
	if err != nil {
		return err
	}
	// A restored file keeps its mode: its folders in the trash may be closed only because of a umask.
	allowed := fs.ModePerm
	if !strings.Contains(r.path, "/"+TrashFolder+"/") {
		allowed = AllowedRights(r)
	}
	if err := target.makeFolders(allowed); err != nil {
		return err
	}
	// Check ctx again: the calls above may have blocked for days on a hanging disk.
	if ctx.Err() != nil {
		return fmt.Errorf("%s is not renamed, because another mover may have made a new copy: %w", r.path, context.Cause(ctx))
	}
	target.removeEmptyFolders()
	if _, err := r.root.Readlink(r.name); err == nil {
		return r.moveLink(target, info)
	}
	mode := info.Mode().Perm() & allowed
	if r.folder == target.folder {
		err = r.moveNew(target)
		if err == nil && mode != info.Mode().Perm() {
			_ = target.root.Chmod(target.name, mode) // only the owner may, but the folders in the trash are closed too
		}
		if !errors.Is(err, syscall.EXDEV) {
			return err
		}
	}
	if err := renameByCopy(ctx, r, target, info); err != nil {
		return err
	}
	// Ignore errors: the content is already copied, and some file systems store no modes or times.
	_ = target.root.Chmod(target.name, mode)
	_ = target.root.setModified(target.name, info.ModTime())
	return nil
}

// SyncNames syncs the parent folders of local files, so that their names survive a crash. Call it after writes that
// have skipped this sync (Content.SyncLater).
func SyncNames(files []Replica) {
	synced := map[string]bool{}
	for _, file := range files {
		if r, local := file.(*folderReplica); local && !synced[path.Dir(r.path)] {
			synced[path.Dir(r.path)] = true
			r.syncFolder()
		}
	}
}

// listEmptyFolders returns a folder that occupies the file's name, and then those below it, if they contain no files.
// Deletions leave such folders behind.
func (r *folderReplica) listEmptyFolders() (folders []string) {
	// Check for a real folder first, because WalkDir would follow a symbolic link with this name.
	if info, _ := r.root.Lstat(r.name); info == nil || !info.IsDir() {
		return nil
	}
	err := fs.WalkDir(r.root.outer.FS(), r.name, func(name string, entry fs.DirEntry, err error) error {
		if folders = append(folders, name); err == nil && !entry.IsDir() {
			return ErrExists
		}
		return err
	})
	if err != nil {
		return nil
	}
	return folders
}

// removeEmptyFolders deletes the folders of listEmptyFolders, and reports whether that has freed the file's name.
func (r *folderReplica) removeEmptyFolders() bool {
	folders := r.listEmptyFolders()
	for _, name := range slices.Backward(folders) {
		// Use rmdir, not Remove: if another process has just replaced the folder with a file, Remove would delete it.
		if syscall.Rmdir(r.folder.path+"/"+name) != nil {
			return false
		}
	}
	return len(folders) > 0
}

// syncFolder syncs the file's parent folder, so that the name survives a crash. It ignores errors, because not every
// system can sync a folder.
func (r *folderReplica) syncFolder() {
	if folder, err := r.openParent(); err == nil {
		_ = folder.Sync()
		_ = folder.Close()
	}
}

// openFolder opens a folder for system calls. O_NONBLOCK has no effect on a folder or a regular file, but without it,
// package os sets and clears that flag in four more calls.
func openFolder(root *os.Root, name string) (*os.File, error) {
	return root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// moveLink renames a symbolic link so that it still leads to its file, which stays where it is.
func (r *folderReplica) moveLink(to *folderReplica, file fs.FileInfo) error {
	content, err := filepath.EvalSymlinks(r.path)
	if err != nil {
		return err
	}
	folder, err := filepath.EvalSymlinks(path.Dir(to.path))
	if err != nil {
		return err
	}
	relative, err := filepath.Rel(folder, content)
	if err != nil {
		return err
	}
	if err := to.root.change(to.name, func(root *os.Root, name string) error { return root.Symlink(relative, name) }); err != nil {
		return wrapExists(err)
	}
	if found, err := to.root.Stat(to.name); err != nil || !os.SameFile(found, file) {
		return errors.Join(fmt.Errorf("%s is a symbolic link that would not lead to its file from %s", r.path, to.path), to.root.Remove(to.name))
	}
	return r.root.Remove(r.name)
}

// RenameNew renames a file unless the new name is in use (ErrExists), also if another process
// creates that name at the same moment.
func RenameNew(root *os.Root, from, to string) error {
	err := renameExclusive(root, from, to)
	if errors.Is(err, errors.ErrUnsupported) {
		err = renameByLink(root, from, to)
	}
	return wrapExists(err)
}

// renameByLink renames a file without overwriting, on file systems such as NFS that have no system call for that.
// It makes a hard link and removes the old name. If it cannot make a link, it reserves the new name with an empty
// file and renames over that.
func renameByLink(root *os.Root, from, to string) error {
	err := root.Link(from, to)
	if err == nil {
		return root.Remove(from)
	}
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EXDEV) {
		return err
	}
	reserved, err := root.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err = reserved.Close(); err == nil {
		err = root.Rename(from, to)
	}
	// After a failure, remove the empty file that reserves the new name, but only if the old name still exists: NFS
	// may report a successful rename as failed.
	if _, stays := root.Lstat(from); err != nil && stays == nil {
		return errors.Join(err, root.Remove(to))
	}
	return err
}

// wrapExists makes the file system's "already exists" error also match ErrExists.
func wrapExists(err error) error {
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: %w", ErrExists, err)
	}
	return err
}
