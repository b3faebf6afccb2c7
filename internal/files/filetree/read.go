package filetree

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/files/adler"
)

// Sums are the size and the checksums of some content. The checksums are hexadecimal, in lower case.
type Sums struct {
	Bytes        uint64
	Adler32, MD5 string
}

// Hasher computes the Sums of what is written to it.
type Hasher struct {
	bytes  uint64
	weak   *adler.Sum
	strong hash.Hash
}

// NewHasher returns a Hasher without content.
func NewHasher() *Hasher { return &Hasher{weak: adler.New(), strong: md5.New()} }

// Write adds content. It never fails.
func (h *Hasher) Write(p []byte) (int, error) {
	h.bytes += uint64(len(p))
	_, _ = h.weak.Write(p)
	return h.strong.Write(p)
}

// Sums returns those of the content so far.
func (h *Hasher) Sums() Sums {
	return Sums{h.bytes, hex.EncodeToString(h.weak.Sum(nil)), hex.EncodeToString(h.strong.Sum(nil))}
}

// File is a file as Read has found it.
type File struct {
	Sums
	Modified time.Time
}

// ErrChanging is a file that was written while it was read.
var ErrChanging = errors.New("the file changed while it was read")

// piece is read at a time. It is small enough to stay in the processor's cache for both checksums.
type piece [128 << 10]byte

// Read reads a regular file once. If progress is not nil, it gets the size of each piece.
func Read(ctx context.Context, path string, progress func(bytes int)) (File, error) {
	done := Busy(ctx, path)
	defer func() { done() }()
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe would wait for a writer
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
	sums, err := sum(ctx, io.LimitReader(file, before.Size()), func(n int) {
		done()
		if done = Busy(ctx, path); progress != nil {
			progress(n)
		}
	})
	if err != nil {
		return File{}, err
	}
	f := File{sums, before.ModTime()}
	if after, err := file.Stat(); err != nil || int64(f.Bytes) != before.Size() || !f.isLike(after) {
		return File{}, errors.Join(ErrChanging, err)
	}
	return f, nil
}

var pieces = sync.Pool{New: func() any { return new(piece) }}

func sum(ctx context.Context, r io.Reader, progress func(int)) (Sums, error) {
	buffer, h := pieces.Get().(*piece), NewHasher()
	defer pieces.Put(buffer)
	for ctx.Err() == nil {
		n, err := r.Read(buffer[:])
		_, _ = h.Write(buffer[:n])
		if n > 0 {
			progress(n)
		}
		if errors.Is(err, io.EOF) {
			return h.Sums(), nil
		}
		if err != nil {
			return Sums{}, err
		}
	}
	return Sums{}, ctx.Err()
}

// Unchanged reports whether the file at a path still has the size and the modification time.
func (f File) Unchanged(ctx context.Context, path string) bool {
	defer Busy(ctx, path)()
	now, err := os.Stat(path)
	return err == nil && f.isLike(now)
}

func (f File) isLike(info os.FileInfo) bool {
	return info.Size() == int64(f.Bytes) && info.ModTime().Equal(f.Modified)
}
