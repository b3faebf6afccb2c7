// Package pinned keeps a process in the data folder that it has locked.
//
// A mount, an unmount, a rename or a changed link can give the folder's path to another folder. So a Folder keeps the
// first folder open, and checks before each operation that the path still leads there. node/DESIGN.md has the limits.
package pinned

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// Folder is the folder to which a path led when it was pinned. It is safe for concurrent use.
type Folder struct {
	path      string
	handle    *os.File // nil if nothing is checked
	subfolder atomic.Pointer[os.File]
	swap      atomic.Pointer[halt.SwapError] // the first swap that a check has seen
	isClosed  atomic.Bool
}

// Open pins the folder at path. Call it before you lock the folder, and call Close after you have unlocked it.
func Open(path string) (*Folder, error) {
	path = filepath.Clean(path)
	handle, err := openFolder(path)
	if err != nil {
		return nil, err
	}
	return &Folder{path: path, handle: handle}, nil
}

// Create is like Open, but first creates a missing folder, which only its owner can access.
func Create(path string) (*Folder, error) {
	if err := os.MkdirAll(filepath.Clean(path), folderMode); err != nil {
		return nil, err
	}
	return Open(path)
}

// Unchecked returns a Folder that follows its path wherever that leads. It serves code that changes nothing, and
// released functions that take only a path. It needs no Close.
func Unchecked(path string) *Folder { return &Folder{path: path} }

func openFolder(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

// Path returns the path of the folder, or of the file with the given names below it.
func (f *Folder) Path(names ...string) string {
	return filepath.Join(f.path, filepath.Join(names...))
}

// PinSubfolder pins one folder inside f too, because it may be a mount point or a link itself. Until release is
// called, a swap of the subfolder counts as a swap of f. release checks once more.
func (f *Folder) PinSubfolder(name string) (release func(), err error) {
	handle, err := Get(f, func() (*os.File, error) { return openFolder(f.Path(name)) })
	if err != nil {
		return nil, err
	}
	f.subfolder.Store(handle)

	return func() {
		_ = f.Check() // f remembers a swap
		f.subfolder.Store(nil)
		handle.Close()
	}, nil
}

// Check returns a *halt.SwapError if the path leads to another folder or to none, or did so at an earlier check.
// After Close, it returns fs.ErrClosed.
func (f *Folder) Check() error {
	for _, handle := range [...]*os.File{f.handle, f.subfolder.Load()} {
		if handle != nil {
			f.swap.CompareAndSwap(nil, findSwap(handle))
		}
	}

	if swap := f.swap.Load(); swap != nil {
		return swap
	}
	if f.isClosed.Load() {
		return fmt.Errorf("%s: %w", f.path, fs.ErrClosed)
	}
	return nil
}

// findSwap compares an open folder with the one at its path. Any other failure than a missing folder is not a swap:
// the operation that follows takes the same path, and reports that failure itself.
func findSwap(handle *os.File) *halt.SwapError {
	before, err := handle.Stat()
	if err != nil {
		return nil
	}

	found, err := os.Stat(handle.Name())
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return &halt.SwapError{Path: handle.Name(), IsMissing: true}
	}
	if err != nil {
		return nil
	}
	if os.SameFile(before, found) {
		return nil
	}

	// An overlay or FUSE may have given the open folder a new inode number between the two calls.
	after, err := handle.Stat()
	if err != nil {
		return nil
	}
	if os.SameFile(after, found) {
		return nil
	}
	return &halt.SwapError{Path: handle.Name()}
}

// Close releases the folder, and returns the result of a last Check. Operations that outlive it fail.
func (f *Folder) Close() error {
	err := f.Check()
	if f.isClosed.Swap(true) {
		return nil
	}

	f.handle.Close()
	return err
}
