package disk

import (
	"errors"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// ReadOnly returns a file system that refuses all changes. Its locks are shared: they fail while a
// writer holds the lock, and keep writers out.
func ReadOnly(fs vfs.FS) vfs.FS {
	f := NewFence(sharedLocks{fs})
	f.Raise()
	return f
}

// sharedLocks is a file system whose Lock method takes a shared (read) lock. It needs no write permission and
// creates no lock file, so a store can be opened read-only.
type sharedLocks struct{ vfs.FS }

func (f sharedLocks) Unwrap() vfs.FS { return f.FS }

// Lock implements vfs.FS. If the lock file does not exist, no process holds the lock.
func (f sharedLocks) Lock(name string) (io.Closer, error) {
	file, err := os.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, err
	}
	shared := unix.Flock_t{Type: unix.F_RDLCK, Whence: io.SeekStart}
	if err := unix.FcntlFlock(file.Fd(), unix.F_SETLK, &shared); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
