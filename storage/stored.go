package storage

import (
	"context"
	"errors"
	"io"
	"math"
	"time"

	"github.com/dapple-catalogue/dapple/internal/files/checksum"
)

// TrashFolder is the folder below an RSE's prefix in which movers keep deleted files.
const TrashFolder = ".dapple-trash"

// ErrExists means that a name is in use and must not be overwritten.
var ErrExists = errors.New("the name is in use")

// Info describes a stored file. The times and the checksums are zero if the storage cannot tell.
type Info struct {
	Size     int64
	Modified time.Time
	// Clock is the time by the storage's own clock at which it gave this description.
	Clock time.Time
	// Adler32 has 8 and MD5 has 32 hexadecimal digits, in lower case.
	Adler32, MD5 string
}

// Stored is a Replica that can be described and renamed. Every Replica that Replicas.Find returns is
// a Stored file.
type Stored interface {
	Replica
	// Stat returns the size, times and checksums of the file with exactly this name, never those of a file with
	// another name. The error is ErrMissing if the storage says that there is no such file. If the name is a folder,
	// Stat fails.
	Stat(ctx context.Context) (Info, error)
	// Rename gives the file another name on the same storage, and makes the folders for it. The error
	// is ErrExists if that name is in use, and ErrMissing if there is no file. If the storage cannot
	// rename, the file is copied, compared and then deleted. After an error, it has at least one of the names.
	Rename(ctx context.Context, to Stored) error
}

var (
	_ Stored = (*folderReplica)(nil)
	_ Stored = (*webReplica)(nil)
	_ Stored = (*bucketReplica)(nil)

	errOtherStorage = errors.New("a file cannot be renamed to another storage")
)

// maxTwins is the maximum number of times that a write moves an existing file out of the way to use its name. Once
// may not be enough: behind a redirector, several data servers may each have a file of that name (twins).
const maxTwins = 8

// claimName calls create to store a file under its final name. If create returns ErrExists, claimName calls
// c.Displace to move the existing file out of the way, and tries again, up to maxTwins times.
func (c *Content) claimName(ctx context.Context, create func() error) error {
	for attempt := 0; ; attempt++ {
		err := create()
		if !errors.Is(err, ErrExists) || attempt == maxTwins {
			return err
		}
		if err := c.Displace(ctx); err != nil {
			return err
		}
	}
}

// readFingerprint returns the size and the checksums of a stored file.
func readFingerprint(ctx context.Context, file Replica) (checksum.Sums, error) {
	body, err := file.Open(ctx, true)
	if err != nil {
		return checksum.Sums{}, err
	}
	defer body.Close()
	return checksum.Read(body, math.MaxInt64)
}

// renameByCopy is Rename for a storage that cannot rename. It deletes the file only after it has
// read the copy back, and found the file unchanged.
func renameByCopy(ctx context.Context, from, to Stored) error {
	before, err := from.Stat(ctx)
	if err != nil {
		return err
	}
	want, err := readFingerprint(ctx, from)
	if err != nil {
		return err
	}
	err = to.Write(ctx, Content{
		Size: int64(want.Bytes), Adler32: want.Adler32,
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
