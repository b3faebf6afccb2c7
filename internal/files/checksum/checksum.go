// Package checksum computes the size, the Adler-32 and the MD5 of content, and compares them with the
// expected values.
package checksum

import (
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/internal/files/adler"
)

// Sums are the size and the checksums of some content. The checksums are hexadecimal, and empty if unknown.
// Computed checksums are in lower case.
type Sums struct {
	Bytes        uint64
	Adler32, MD5 string
}

// ToCheck returns the subset of s to compare with content. An MD5 takes several times as long as an Adler-32, so
// it is included only if it is the only checksum, or if strict is set. Only an MD5 finds forgeries and all edits.
func (s Sums) ToCheck(strict bool) Sums {
	if s.Adler32 != "" && !strict {
		s.MD5 = ""
	}
	return s
}

// Mismatch says how content differs from the expected content. If the sizes are equal, a checksum differs.
type Mismatch struct {
	Bytes, WantBytes        uint64
	Algorithm, Sum, WantSum string
}

// String describes the difference.
func (m *Mismatch) String() string {
	switch {
	case m.Bytes > m.WantBytes:
		return fmt.Sprintf("it has more than %d bytes", m.WantBytes)
	case m.Bytes < m.WantBytes:
		return fmt.Sprintf("it has %d bytes instead of %d", m.Bytes, m.WantBytes)
	}
	return fmt.Sprintf("its %s is %s instead of %s", m.Algorithm, m.Sum, m.WantSum)
}

// Compare returns nil if got has the size and every checksum of want. It ignores case and leading zeros.
func Compare(got, want Sums) *Mismatch {
	differs := func(got, want string) bool {
		return want != "" && (got == "" || !strings.EqualFold(strings.TrimLeft(got, "0"), strings.TrimLeft(want, "0")))
	}
	switch {
	case got.Bytes != want.Bytes:
		return &Mismatch{Bytes: got.Bytes, WantBytes: want.Bytes}
	case differs(got.Adler32, want.Adler32):
		return &Mismatch{Algorithm: "Adler-32", Sum: got.Adler32, WantSum: want.Adler32}
	case differs(got.MD5, want.MD5):
		return &Mismatch{Algorithm: "MD5", Sum: got.MD5, WantSum: want.MD5}
	}
	return nil
}

// Hasher computes the Sums of the content that is written to it.
type Hasher struct {
	bytes   uint64
	adler32 *adler.Sum // nil if no Adler-32 is wanted
	md5     hash.Hash  // nil if no MD5 is wanted
}

// NewHasher returns a Hasher that computes both Adler-32 and MD5.
func NewHasher() *Hasher { return &Hasher{adler32: adler.New(), md5: md5.New()} }

// NewHasherFor returns a Hasher of only the checksums that want has.
func NewHasherFor(want Sums) *Hasher {
	h := &Hasher{}
	if want.Adler32 != "" {
		h.adler32 = adler.New()
	}
	if want.MD5 != "" {
		h.md5 = md5.New()
	}
	return h
}

// Write adds content. It never fails.
func (h *Hasher) Write(p []byte) (int, error) {
	h.bytes += uint64(len(p))
	if h.adler32 != nil {
		_, _ = h.adler32.Write(p)
	}
	if h.md5 != nil {
		_, _ = h.md5.Write(p)
	}
	return len(p), nil
}

// Sums returns the size and the checksums of the bytes written to h so far.
func (h *Hasher) Sums() Sums {
	sums := Sums{Bytes: h.bytes}
	if h.adler32 != nil {
		sums.Adler32 = hex.EncodeToString(h.adler32.Sum(nil))
	}
	if h.md5 != nil {
		sums.MD5 = hex.EncodeToString(h.md5.Sum(nil))
	}
	return sums
}

// readBuffer is small enough to stay in the processor's cache while both checksums are computed.
type readBuffer [128 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// Read reads up to limit bytes from r, and returns their size, Adler-32 and MD5.
func Read(r io.Reader, limit uint64) (Sums, error) {
	buffer, h := readBuffers.Get().(*readBuffer), NewHasher()
	defer readBuffers.Put(buffer)
	_, err := io.CopyBuffer(h, io.LimitReader(r, int64(limit)), buffer[:])
	return h.Sums(), err
}

// Check reads r and compares it with want. If they differ, the error wraps damaged and describes the
// difference.
func Check(r io.Reader, want Sums, damaged error) error {
	got, err := Read(r, want.Bytes+1)
	if mismatch := Compare(got, want); err == nil && mismatch != nil {
		return fmt.Errorf("%w: %s", damaged, mismatch)
	}
	return err
}

// NewReader returns a reader that compares the content of r with want. If they differ, the reader fails with the
// error from the function wrong. It then withholds the last bytes, so that a server does not store the content as
// a complete file.
func NewReader(r io.Reader, want Sums, wrong func(*Mismatch) error) io.Reader {
	return &reader{r, want, NewHasherFor(want), wrong}
}

type reader struct {
	from   io.Reader
	want   Sums
	hasher *Hasher
	wrong  func(*Mismatch) error
}

func (r *reader) Read(b []byte) (int, error) {
	n, err := r.from.Read(b)
	_, _ = r.hasher.Write(b[:n])
	if r.hasher.bytes >= r.want.Bytes || errors.Is(err, io.EOF) {
		if mismatch := Compare(r.hasher.Sums(), r.want); mismatch != nil {
			return 0, r.wrong(mismatch)
		}
	}
	return n, err
}
