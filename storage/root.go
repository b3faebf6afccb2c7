package storage

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"time"
)

// Root is an os.Root that needs fewer system calls, which are most of the cost of a small file. An os.Root opens each
// folder of a path, and Linux can resolve the whole path in one call. Where that call fails, the os.Root decides.
type Root struct {
	*os.Root
	// top is the same folder, or nil if it cannot be opened again.
	top *os.File
}

// NewRoot takes the result of opening an os.Root.
func NewRoot(root *os.Root, err error) (*Root, error) {
	if err != nil {
		return nil, err
	}
	top, _ := root.Open(".")
	return &Root{root, top}, nil
}

// Close closes the folder.
func (r *Root) Close() error {
	_ = r.top.Close() // it was only looked into
	return r.Root.Close()
}

// OpenFile is os.Root.OpenFile.
func (r *Root) OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error) {
	if file, err := r.openAtOnce(name, flag, mode); err == nil {
		return file, nil
	}
	return r.Root.OpenFile(name, flag, mode)
}

// isAbsent reports whether it is certain that nothing has a name, and that no symbolic link is on the way to it.
func (r *Root) isAbsent(name string) bool { return errors.Is(r.lookUpAtOnce(name), fs.ErrNotExist) }

// SetModified sets the modification time of an open file with a name. A file system without times is no failure.
func (r *Root) SetModified(file *os.File, name string, modified time.Time) {
	if !modified.IsZero() && setModifiedAtOnce(file, modified) != nil {
		_ = r.Chtimes(name, time.Time{}, modified)
	}
}

// RenameNew is the function RenameNew for two names in one folder.
func (r *Root) RenameNew(from, to string) (err error) {
	folder := r.top
	if name := path.Dir(to); name != "." {
		folder, _ = r.openAtOnce(name+"/.", os.O_RDONLY, 0)
		defer folder.Close()
	}
	if renameBetween(folder, folder, from, to) == nil {
		return nil
	}
	return RenameNew(r.Root, from, to)
}
