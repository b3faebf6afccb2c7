package storage

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"time"
)

// Root is an os.Root that needs fewer system calls, which are most of the cost of a small file. An os.Root opens each
// folder of a path, and Linux can resolve the whole path in one call. If that call fails, Root falls back to the
// os.Root.
type Root struct {
	*os.Root
	// top is the root folder opened as a file, for direct system calls. It is nil if the folder cannot be opened that
	// way.
	top *os.File
}

// NewRoot wraps the results of a call such as os.OpenRoot in a Root. If err is not nil, it returns err.
func NewRoot(root *os.Root, err error) (*Root, error) {
	if err != nil {
		return nil, err
	}
	top, _ := root.Open(".")
	return &Root{root, top}, nil
}

// Close closes the folder.
func (r *Root) Close() error {
	_ = r.top.Close() // a folder handle has nothing to flush
	return r.Root.Close()
}

// OpenFile opens a file below the root, as os.Root.OpenFile does.
func (r *Root) OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error) {
	if file, err := r.openAtOnce(name, flag, mode); err == nil {
		return file, nil
	}
	return r.Root.OpenFile(name, flag, mode)
}

// isAbsent reports whether a path certainly does not exist, and passes through no symbolic link.
func (r *Root) isAbsent(name string) bool { return errors.Is(r.lookUpAtOnce(name), fs.ErrNotExist) }

// SetModified sets the modification time of an open file whose path is name, unless modified is zero. It ignores
// errors, because some file systems store no times.
func (r *Root) SetModified(file *os.File, name string, modified time.Time) {
	if !modified.IsZero() && setModifiedAtOnce(file, modified) != nil {
		_ = r.Chtimes(name, time.Time{}, modified)
	}
}

// RenameNew renames a file within one folder. It returns ErrExists if the new name is in use.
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
