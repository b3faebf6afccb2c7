package storage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math"

	"github.com/dapple-catalogue/dapple/internal/checksum"
)

// readFingerprint returns the size and the checksums of a stored file.
func readFingerprint(ctx context.Context, file Replica) (checksum.Sums, error) {
	body, err := file.Open(ctx, true)
	if err != nil {
		return checksum.Sums{}, err
	}
	defer body.Close()
	return checksum.Read(body, math.MaxInt64)
}

// renameByCopy moves a file by copying and deleting it, for a storage that cannot rename. It deletes the original
// only after it has read the copy back, and found that the original has not changed meanwhile. original describes a
// local file, whose copy gets no more rights than it has, and is nil otherwise.
func renameByCopy(ctx context.Context, from, to Stored, original fs.FileInfo) error {
	before, err := from.Stat(ctx)
	if err != nil {
		return err
	}
	want, err := readFingerprint(ctx, from)
	if err != nil {
		return err
	}
	err = to.Write(ctx, Content{
		Size: int64(want.Bytes), Adler32: want.Adler32, Original: original,
		Compare:   func(r io.Reader) error { return checksum.Check(r, want, ErrDamaged) },
		Open:      func() (io.ReadCloser, error) { return from.Open(ctx, true) },
		Progress:  func(int64) error { return ctx.Err() },
		Mine:      func(context.Context) bool { return ctx.Err() == nil },
		Displace:  func(context.Context) error { return ErrExists },
		duplicate: true,
	})
	if err != nil {
		return err
	}
	got, err := readFingerprint(ctx, to)
	if err != nil {
		return err
	}
	after, err := from.Stat(ctx)
	if err != nil {
		return err
	}
	if got != want || uint64(after.Size) != want.Bytes || !after.Modified.Equal(before.Modified) {
		return errors.Join(errors.New("the file is not renamed, because its copy differs from it"), to.Delete(ctx))
	}
	return from.Delete(ctx)
}
