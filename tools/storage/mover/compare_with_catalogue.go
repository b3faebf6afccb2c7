package mover

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// errCorrupt is the error for a source whose content is not what the catalogue says.
var errCorrupt = errors.New("the source is damaged")

// comparedPiece is the number of bytes that compareFile reads at a time. It is small, because a mover may read
// files at all RSEs at once.
const comparedPiece = 64 << 10

// compareFile reads a file to its end, and returns storage.ErrDamaged if its size or checksum differs from the
// catalogue.
func compareFile(r io.Reader, job *client.DeletionJob, progress func() error) error {
	// Read at most one byte too many, so that every read of an oversized file reports the same difference.
	r = io.LimitReader(r, int64(job.Bytes)+1)
	checked := checksum.NewReader(watchdog.Observe(r, func(int) error { return progress() }), sumsOf(job).ToCheck(false), corruptError)
	// Hide the ReadFrom method of io.Discard, which would use its own smaller buffer.
	_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, checked, make([]byte, comparedPiece))
	if errors.Is(err, errCorrupt) {
		return fmt.Errorf("%w: %w", storage.ErrDamaged, differenceError{err})
	}
	return err
}

// differenceError wraps an error about a file that differs from the catalogue. Its message keeps only the
// difference, and drops prefixes such as "the source is damaged".
type differenceError struct{ cause error }

func (e differenceError) Error() string { return describeDifference(e.cause) }

func (e differenceError) Unwrap() error { return e.cause }

func sumsOf(job *client.DeletionJob) checksum.Sums {
	return checksum.Sums{Bytes: job.Bytes, Adler32: job.Adler32, MD5: job.MD5, SHA256: job.SHA256}
}

// corruptError returns an error that wraps errCorrupt and says how a file's size or checksum differs from the
// catalogue's.
func corruptError(m *checksum.Mismatch) error {
	switch {
	case m.Bytes > m.WantBytes:
		return fmt.Errorf("%w: it has more bytes than the %d that the catalogue says", errCorrupt, m.WantBytes)
	case m.Bytes < m.WantBytes:
		return fmt.Errorf("%w: it has %d bytes, the catalogue says %d", errCorrupt, m.Bytes, m.WantBytes)
	}
	return fmt.Errorf("%w: its checksum is %s, the catalogue says %s", errCorrupt, m.Sum, m.WantSum)
}

// checkDescription returns storage.ErrDamaged if a storage gives a file another size or checksum than the catalogue does.
func checkDescription(info storage.Info, want *client.DeletionJob) error {
	if uint64(info.Size) != want.Bytes {
		return fmt.Errorf("%w: it has %d bytes, the catalogue says %d", storage.ErrDamaged, info.Size, want.Bytes)
	}
	for _, sum := range [...][2]string{{info.Adler32, want.Adler32}, {info.MD5, want.MD5}} {
		if sum[0] != "" && sum[1] != "" && !strings.EqualFold(strings.TrimLeft(sum[0], "0"), strings.TrimLeft(sum[1], "0")) {
			return fmt.Errorf("%w: its checksum is %s, the catalogue says %s", storage.ErrDamaged, sum[0], sum[1])
		}
	}
	return nil
}
