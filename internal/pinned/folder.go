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

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// Folder is the folder to which a path led when it was pinned. It is safe for concurrent use.
type Folder struct {
	path      string
	own       *pin // nil if nothing is checked
	subfolder atomic.Pointer[pin]
	swap      atomic.Pointer[halt.SwapError] // the first swap that a check has seen
	isClosed  atomic.Bool
}

// Open pins the folder at path. Call it before you lock the folder, and call Close after you have unlocked it.
func Open(path string) (*Folder, error) {
	path = filepath.Clean(path)
	own, err := openPin(path)
	if err != nil {
		return nil, err
	}
	return &Folder{path: path, own: own}, nil
}

// Create is like Open, but first creates a missing folder, which only its owner can access.
func Create(path string) (*Folder, error) {
	if path == "" { // cleaned, it would be the working folder
		return nil, errors.New("the path of the folder is empty")
	}
	if err := os.MkdirAll(filepath.Clean(path), folderMode); err != nil {
		return nil, err
	}
	return Open(path)
}

// Unchecked returns a Folder that follows its path wherever that leads. It serves code that changes nothing, and
// released functions that take only a path. It needs no Close.
func Unchecked(path string) *Folder { return &Folder{path: path} }

// Path returns the path of the folder, or of the file with the given names below it.
func (f *Folder) Path(names ...string) string {
	return filepath.Join(f.path, filepath.Join(names...))
}

// PinSubfolder pins one folder inside f too, because it may be a mount point or a link itself. Until release is
// called, a swap of the subfolder counts as a swap of f. release checks once more.
func (f *Folder) PinSubfolder(name string) (release func(), err error) {
	subfolder, err := Get(f, func() (*pin, error) { return openPin(f.Path(name)) })
	if err != nil {
		return nil, err
	}
	f.subfolder.Store(subfolder)

	return func() {
		_ = f.Check() // f remembers a swap
		f.subfolder.Store(nil)
		subfolder.close()
	}, nil
}

// Check returns a *halt.SwapError if the path leads to another folder or to none, or did so at an earlier check.
// After Close, it returns fs.ErrClosed.
func (f *Folder) Check() error {
	for _, p := range [...]*pin{f.own, f.subfolder.Load()} {
		if p != nil {
			f.swap.CompareAndSwap(nil, p.findSwap())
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

// Close releases the folder, and returns the result of a last Check. Operations that outlive it fail.
func (f *Folder) Close() error {
	err := f.Check()
	if f.isClosed.Swap(true) {
		return nil
	}

	f.own.close()
	return err
}
