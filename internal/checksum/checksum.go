// Package checksum computes the size, the Adler-32, the MD5 and the SHA-256 of content, and compares them with
// the expected values.
package checksum

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"sync"
)

// Sums are the size and the checksums of some content. The checksums are hexadecimal, and empty if unknown.
// Computed checksums are in lower case.
type Sums struct {
	Bytes                uint64
	Adler32, MD5, SHA256 string
}

// HasChecksum reports whether s has a checksum of any kind.
func (s Sums) HasChecksum() bool { return s.Adler32 != "" || s.MD5 != "" || s.SHA256 != "" }

// ToCheck returns the subset of s to compare with content. An MD5 and a SHA-256 find edits that an Adler-32
// misses, but take several times as long. So they are included only if s has no Adler-32, or if strict is set.
func (s Sums) ToCheck(strict bool) Sums {
	if s.Adler32 != "" && !strict {
		s.MD5, s.SHA256 = "", ""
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
	case differs(got.SHA256, want.SHA256):
		return &Mismatch{Algorithm: "SHA-256", Sum: got.SHA256, WantSum: want.SHA256}
	}
	return nil
}

// Hasher computes the Sums of the content that is written to it.
type Hasher struct {
	bytes   uint64
	adler32 *adlerSum // nil if no Adler-32 is wanted
	md5     hash.Hash // nil if no MD5 is wanted
	sha256  hash.Hash // nil if no SHA-256 is wanted
}

// NewHasher returns a Hasher that computes all three checksums.
func NewHasher() *Hasher { return &Hasher{adler32: newAdler(), md5: md5.New(), sha256: sha256.New()} }

// NewHasherExtending returns a Hasher of the Adler-32, the MD5 and, only if known has one, the SHA-256.
func NewHasherExtending(known Sums) *Hasher {
	h := NewHasherFor(known)
	h.adler32, h.md5 = newAdler(), md5.New()
	return h
}

// NewHasherFor returns a Hasher of only the checksums that want has.
func NewHasherFor(want Sums) *Hasher {
	h := &Hasher{}
	if want.Adler32 != "" {
		h.adler32 = newAdler()
	}
	if want.MD5 != "" {
		h.md5 = md5.New()
	}
	if want.SHA256 != "" {
		h.sha256 = sha256.New()
	}
	return h
}

// concurrentFrom is the smallest write whose hashing takes longer than waking a second processor.
const concurrentFrom = 64 << 10

// Write adds content. It never fails.
func (h *Hasher) Write(p []byte) (int, error) {
	h.bytes += uint64(len(p))
	if h.md5 != nil && h.sha256 != nil && len(p) >= concurrentFrom {
		// An MD5 takes about as long as the other two together.
		var others sync.WaitGroup
		others.Go(func() { h.writeExceptMD5(p) })
		defer others.Wait()
	} else {
		h.writeExceptMD5(p)
	}
	if h.md5 != nil {
		_, _ = h.md5.Write(p)
	}
	return len(p), nil
}

func (h *Hasher) writeExceptMD5(p []byte) {
	if h.adler32 != nil {
		_, _ = h.adler32.Write(p)
	}
	if h.sha256 != nil {
		_, _ = h.sha256.Write(p)
	}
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
	if h.sha256 != nil {
		sums.SHA256 = hex.EncodeToString(h.sha256.Sum(nil))
	}
	return sums
}

// readBuffer is small enough to stay in the processor's cache while the checksums are computed.
type readBuffer [256 << 10]byte

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// Read reads up to limit bytes from r, and returns their size and all three checksums.
func Read(r io.Reader, limit uint64) (Sums, error) { return NewHasher().Add(r, limit) }

// Add hashes up to limit bytes from r, and returns the sums of all content so far.
func (h *Hasher) Add(r io.Reader, limit uint64) (Sums, error) {
	buffer := readBuffers.Get().(*readBuffer)
	defer readBuffers.Put(buffer)
	_, err := io.CopyBuffer(h, io.LimitReader(r, int64(limit)), buffer[:])
	return h.Sums(), err
}

// Check reads r and compares it with want. If they differ, the error wraps damaged and describes the
// difference.
func Check(r io.Reader, want Sums, damaged error) error {
	got, err := NewHasherFor(want).Add(r, want.Bytes+1)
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
