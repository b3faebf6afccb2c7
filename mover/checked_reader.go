package mover

import (
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/adler"
	"github.com/dapple-catalogue/dapple/storage"
)

// errCorrupt is a source whose content is not what the catalogue says.
var errCorrupt = errors.New("the source is damaged")

// comparedPiece is the number of bytes that compareFile reads at a time. A mover may do so at all RSEs at once.
const comparedPiece = 64 << 10

// compareFile reads a file to its end, and returns storage.ErrDamaged if it does not have what the catalogue says.
func compareFile(r io.Reader, job *client.DeletionJob, progress func() error) error {
	r = io.LimitReader(r, int64(job.Bytes)+1) // so that a file that is too long looks the same each time
	checked := newCheckedReader(io.NopCloser(r), job, func(int) error { return progress() })
	_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, checked, make([]byte, comparedPiece)) // io.Discard alone would take smaller pieces
	if errors.Is(err, errCorrupt) {
		return fmt.Errorf("%w: %w", storage.ErrDamaged, differenceError{err})
	}
	return err
}

// differenceError says only how a file differs from the catalogue, without calling it damaged or a source.
type differenceError struct{ cause error }

func (e differenceError) Error() string { return difference(e.cause) }

func (e differenceError) Unwrap() error { return e.cause }

// checksum is the part of hash.Hash that a checkedReader needs.
type checksum interface {
	io.Writer
	Sum(b []byte) []byte
}

// checkedReader reads a file, and withholds its last bytes if size or checksum differ from the catalogue's.
type checkedReader struct {
	io.ReadCloser
	job      *client.DeletionJob
	progress func(n int) error
	sum      checksum // nil if the catalogue has none
	want     string
	read     uint64
}

func newCheckedReader(r io.ReadCloser, job *client.DeletionJob, progress func(n int) error) *checkedReader {
	c := &checkedReader{ReadCloser: r, job: job, progress: progress}
	switch {
	case job.Adler32 != "":
		c.sum, c.want = adler.New(), job.Adler32
	case job.MD5 != "":
		c.sum, c.want = md5.New(), job.MD5
	}
	return c
}

func (c *checkedReader) Read(b []byte) (int, error) {
	n, err := c.ReadCloser.Read(b)
	c.read += uint64(n)
	if c.sum != nil {
		_, _ = c.sum.Write(b[:n])
	}
	if stopped := c.progress(n); stopped != nil {
		return 0, stopped
	}
	switch {
	case c.read > c.job.Bytes:
		return 0, fmt.Errorf("%w: it has more bytes than the %d that the catalogue says", errCorrupt, c.job.Bytes)
	case errors.Is(err, io.EOF) && c.read < c.job.Bytes:
		return 0, fmt.Errorf("%w: it has %d bytes, the catalogue says %d", errCorrupt, c.read, c.job.Bytes)
	case c.read == c.job.Bytes && c.sum != nil: // before the last bytes go out: a server may take them for the whole file
		if got := hex.EncodeToString(c.sum.Sum(nil)); !strings.EqualFold(got, c.want) {
			return 0, fmt.Errorf("%w: its checksum is %s, the catalogue says %s", errCorrupt, got, c.want)
		}
	}
	return n, err
}
