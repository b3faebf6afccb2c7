package pinned

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Only the user who runs the node may read its files.
const (
	folderMode = 0o700
	fileMode   = 0o600
)

// Run runs an operation unless Check fails.
func (f *Folder) Run(operation func() error) error {
	if err := f.Check(); err != nil {
		return err
	}
	return operation()
}

// Get is like Run for an operation with a result.
func Get[T any](f *Folder, operation func() (T, error)) (none T, err error) {
	if err := f.Check(); err != nil {
		return none, err
	}
	return operation()
}

// The following methods call Check, and then their function of package os. They take paths from Folder.Path.

// OpenFile opens or creates a file.
func (f *Folder) OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return Get(f, func() (*os.File, error) { return os.OpenFile(path, flag, mode) })
}

// Stat describes a file.
func (f *Folder) Stat(path string) (fs.FileInfo, error) {
	return Get(f, func() (fs.FileInfo, error) { return os.Stat(path) })
}

// ReadFile returns the content of a file.
func (f *Folder) ReadFile(path string) ([]byte, error) {
	return Get(f, func() ([]byte, error) { return os.ReadFile(path) })
}

// ReadDir returns the entries of the folder itself, sorted by name.
func (f *Folder) ReadDir() ([]fs.DirEntry, error) {
	return Get(f, func() ([]fs.DirEntry, error) { return os.ReadDir(f.path) })
}

// WriteFile creates or overwrites a file, without a sync.
func (f *Folder) WriteFile(path string, content []byte) error {
	return f.Run(func() error { return os.WriteFile(path, content, fileMode) })
}

// MkdirAll creates a folder if it is missing.
func (f *Folder) MkdirAll(path string) error {
	return f.Run(func() error { return os.MkdirAll(path, folderMode) })
}

// MakePrivate lets only its owner access a file.
func (f *Folder) MakePrivate(path string) error {
	return f.Run(func() error { return os.Chmod(path, fileMode) })
}

// Truncate sets the size of a file.
func (f *Folder) Truncate(path string, size int64) error {
	return f.Run(func() error { return os.Truncate(path, size) })
}

// Rename renames a file.
func (f *Folder) Rename(from, to string) error {
	return f.Run(func() error { return os.Rename(from, to) })
}

// Remove removes a file.
func (f *Folder) Remove(path string) error {
	return f.Run(func() error { return os.Remove(path) })
}

// RemoveAll removes a file, or a folder with its content.
func (f *Folder) RemoveAll(path string) error {
	return f.Run(func() error { return os.RemoveAll(path) })
}

// Sync makes the creation, renaming and deletion of the folder's files durable.
func (f *Folder) Sync() error {
	dir, err := f.OpenFile(f.path, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Contains reports whether a path passes through the folder that has f's path now, however it spells that folder. The
// last parts of the path need not exist.
func (f *Folder) Contains(path string) bool {
	folder, err := os.Stat(f.path)
	if err != nil {
		return false
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return false
	}

	for _, dir := range withParents(path) {
		target, err := filepath.EvalSymlinks(dir)
		if err != nil {
			continue
		}
		for _, parent := range withParents(target) {
			if info, err := os.Stat(parent); err == nil && os.SameFile(info, folder) {
				return true
			}
		}
	}
	return false
}

// withParents returns an absolute path, and the path of each folder above it.
func withParents(path string) []string {
	parent := filepath.Dir(path)
	if parent == path {
		return []string{path}
	}
	return append(withParents(parent), path)
}
