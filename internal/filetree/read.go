package filetree

import (
	"cmp"
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// Sums are the size and the checksums of a file.
type Sums = checksum.Sums

// File holds the size, checksums and modification time that Read found.
type File struct {
	Sums
	Modified time.Time
}

// ErrChanging is returned if a file was modified while it was being read.
var ErrChanging = errors.New("the file changed while it was read")

// Read computes the size and checksums of a regular file in one pass. It returns ErrChanging if the
// file is modified meanwhile. If progress is not nil, it is called with the size of each read.
func Read(ctx context.Context, path string, progress func(bytes int)) (File, error) {
	done := watchdog.Busy(ctx, path)
	defer func() { done() }()
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a named pipe would wait for a writer
	if err != nil {
		return File{}, err
	}
	defer file.Close()
	before, err := file.Stat()
	if err != nil {
		return File{}, err
	}
	if !before.Mode().IsRegular() {
		return File{}, errors.New("not a regular file")
	}
	sums, err := checksum.Read(watchdog.Observe(file, func(n int) error {
		done()
		if done = watchdog.Busy(ctx, path); progress != nil && n > 0 {
			progress(n)
		}
		return ctx.Err()
	}), uint64(before.Size()))
	// Check ctx here too, because an empty file causes no read that would notice a cancellation.
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return File{}, err
	}
	f := File{sums, before.ModTime()}
	if after, err := file.Stat(); err != nil || int64(f.Bytes) != before.Size() || !f.matchesInfo(after) {
		return File{}, errors.Join(ErrChanging, err)
	}
	return f, nil
}

// Unchanged reports whether the file at path still has the size and modification time of f.
func (f File) Unchanged(ctx context.Context, path string) bool {
	defer watchdog.Busy(ctx, path)()
	now, err := os.Stat(path)
	return err == nil && f.matchesInfo(now)
}

func (f File) matchesInfo(info os.FileInfo) bool {
	return info.Size() == int64(f.Bytes) && info.ModTime().Equal(f.Modified)
}
