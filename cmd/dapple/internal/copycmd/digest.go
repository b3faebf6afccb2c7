package copycmd

import (
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"io"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/adler"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/storage"
)

// digest checks content in transit with one checksum: the Adler-32 if it is known, because an MD5 takes
// several times as long.
type digest struct {
	want filetree.Sums
	size uint64
	sum  interface {
		io.Writer
		Sum([]byte) []byte
	}
}

func newDigest(want filetree.Sums) *digest {
	if want.Adler32 != "" {
		return &digest{want: want, sum: adler.New()}
	}
	return &digest{want: want, sum: md5.New()}
}

func (d *digest) Write(b []byte) (int, error) {
	d.size += uint64(len(b))
	return d.sum.Write(b)
}

func (d *digest) sums() filetree.Sums {
	got := hex.EncodeToString(d.sum.Sum(nil))
	if d.want.Adler32 != "" {
		return filetree.Sums{Bytes: d.size, Adler32: got}
	}
	return filetree.Sums{Bytes: d.size, MD5: got}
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
