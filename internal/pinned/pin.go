package pinned

import (
	"errors"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// pin is an open folder. While it is open, no other folder can get its device and inode numbers.
type pin struct {
	handle *os.File
	// known describes the folder as it was last seen, because a volume that has died describes nothing.
	known atomic.Pointer[fs.FileInfo]
}

func openPin(path string) (*pin, error) {
	handle, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	info, err := handle.Stat()
	if err != nil {
		return nil, errors.Join(err, handle.Close())
	}

	p := &pin{handle: handle}
	p.known.Store(&info)
	return p, nil
}

// findSwap compares the open folder with the one at its path. If the path cannot be examined, that is not a swap: the
// operation that follows takes the same path, and reports that failure itself.
func (p *pin) findSwap() *halt.SwapError {
	path, known := p.handle.Name(), *p.known.Load() // before the stat, because another check may store a newer number
	found, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return &halt.SwapError{Path: path, IsMissing: true}
	}
	if err != nil {
		return nil
	}
	if os.SameFile(found, known) {
		return nil
	}

	// An overlay or FUSE may have given the open folder a new inode number.
	if now, err := p.handle.Stat(); err == nil && os.SameFile(found, now) {
		p.known.Store(&now)
		return nil
	}
	return &halt.SwapError{Path: path}
}

func (p *pin) close() { p.handle.Close() }
