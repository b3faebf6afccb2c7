package copycmd

import (
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/adler"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
	"github.com/dapple-catalogue/dapple/storage"
)

// digest checks content in transit. It computes an MD5 unless only an Adler-32 is wanted.
type digest struct {
	want   filetree.Sums
	size   uint64
	weak   *adler.Sum
	strong hash.Hash // may be nil
}

func newDigest(want filetree.Sums) *digest {
	d := &digest{want: want, weak: adler.New()}
	if want.MD5 != "" || want.Adler32 == "" {
		d.strong = md5.New()
	}
	return d
}

func (d *digest) Write(b []byte) (int, error) {
	d.size += uint64(len(b))
	if d.strong != nil {
		_, _ = d.strong.Write(b)
	}
	return d.weak.Write(b)
}

func (d *digest) sums() filetree.Sums {
	got := filetree.Sums{Bytes: d.size, Adler32: hex.EncodeToString(d.weak.Sum(nil))}
	if d.strong != nil {
		got.MD5 = hex.EncodeToString(d.strong.Sum(nil))
	}
	return got
}

// compare returns storage.ErrDamaged if the size or a checksum that both sides have differs.
func compare(got, want filetree.Sums) error {
	differ := func(a, b string) bool {
		return a != "" && b != "" && !strings.EqualFold(strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0"))
	}
	switch {
	case got.Bytes > want.Bytes:
		return fmt.Errorf("%w: it has more than %d bytes", storage.ErrDamaged, want.Bytes)
	case got.Bytes < want.Bytes:
		return fmt.Errorf("%w: it has %d bytes instead of %d", storage.ErrDamaged, got.Bytes, want.Bytes)
	case differ(got.Adler32, want.Adler32):
		return fmt.Errorf("%w: its Adler-32 is %s instead of %s", storage.ErrDamaged, got.Adler32, want.Adler32)
	case differ(got.MD5, want.MD5):
		return fmt.Errorf("%w: its MD5 is %s instead of %s", storage.ErrDamaged, got.MD5, want.MD5)
	}
	return nil
}

// readSums returns both checksums of up to limit bytes. A decision about a file that is already there needs
// the MD5: small edits can keep the Adler-32.
func readSums(r io.Reader, limit uint64) (filetree.Sums, error) {
	h := filetree.NewHasher()
	_, err := storage.Copy(h, io.LimitReader(r, int64(limit)))
	return h.Sums(), err
}

func sumsOf(f *client.Replicas) filetree.Sums {
	return filetree.Sums{Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5}
}

func hasChecksum(f *client.Replicas) bool { return f.Adler32 != "" || f.MD5 != "" }
