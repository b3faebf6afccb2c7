package checksum

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

const (
	content     = "Wikipedia"
	contentWeak = "11e60398"
	contentMD5  = "9c677286866aad38f8e9b660f5411814"
	contentSHA  = "d38b38a2dd476e045c299e8ee5d6466834456d97bd592a71746b423a6a05f386"
)

func TestRead(t *testing.T) {
	t.Parallel()
	got, err := Read(strings.NewReader(content+" and more"), 9)
	require.NoError(t, err)
	require.Equal(t, Sums{9, contentWeak, contentMD5, contentSHA}, got)
	_, err = Read(iotest.ErrReader(io.ErrClosedPipe), 9)
	require.ErrorIs(t, err, io.ErrClosedPipe)
}

func TestWhenTheMD5Counts(t *testing.T) {
	t.Parallel()
	both, onlyMD5 := Sums{9, contentWeak, contentMD5, ""}, Sums{9, "", contentMD5, ""}
	require.Equal(t, Sums{9, contentWeak, "", ""}, both.ToCheck(false))
	require.Equal(t, both, both.ToCheck(true))
	require.Equal(t, onlyMD5, onlyMD5.ToCheck(false))
	require.Empty(t, NewHasherFor(both.ToCheck(false)).Sums().MD5, "an MD5 that does not count is not computed")
}

func TestTheSHA256CountsWhenAnMD5Would(t *testing.T) {
	t.Parallel()
	all, only := Sums{9, contentWeak, contentMD5, contentSHA}, Sums{9, "", "", contentSHA}
	require.Equal(t, Sums{9, contentWeak, "", ""}, all.ToCheck(false))
	require.Equal(t, all, all.ToCheck(true))
	require.Equal(t, only, only.ToCheck(false))
	require.True(t, only.HasChecksum())
	require.False(t, Sums{Bytes: 9}.HasChecksum())
}

func TestLargeContentIsHashedInOrder(t *testing.T) {
	t.Parallel()
	large := make([]byte, 3*len(readBuffer{})+concurrentFrom-1)
	rand.NewChaCha8([32]byte{}).Read(large)
	got, err := Read(bytes.NewReader(large), uint64(len(large)))
	require.NoError(t, err)
	require.Equal(t, Sums{
		Bytes: uint64(len(large)), Adler32: fmt.Sprintf("%08x", adler32.Checksum(large)),
		MD5: fmt.Sprintf("%x", md5.Sum(large)), SHA256: fmt.Sprintf("%x", sha256.Sum256(large)),
	}, got)
}

// BenchmarkHasher shows what the SHA-256 adds to the other two checksums.
func BenchmarkHasher(b *testing.B) {
	large := make([]byte, 64<<20)
	for name, want := range map[string]Sums{"two": {0, "1", "1", ""}, "three": {0, "1", "1", "1"}} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(large)))
			for b.Loop() {
				NewHasherFor(want).Add(bytes.NewReader(large), uint64(len(large)))
			}
		})
	}
}

func TestCompare(t *testing.T) {
	t.Parallel()
	require.Nil(t, Compare(Sums{1, "00620062", "0a", ""}, Sums{1, "620062", "0A", ""}))
	require.NotNil(t, Compare(Sums{Bytes: 1}, Sums{1, "00000000", "", ""}), "a checksum that was not computed proves nothing")
}

func TestReaderWithholdsTheEndOfWrongContent(t *testing.T) {
	t.Parallel()
	for want, difference := range map[Sums]string{
		{9, contentWeak, contentMD5, ""}: "",
		{9, "", "", ""}:                  "",
		{8, "", "", ""}:                  "it has more than 8 bytes",
		{0, "", "", ""}:                  "it has more than 0 bytes",
		{10, contentWeak, "", ""}:        "it has 9 bytes instead of 10",
		{9, "1", contentMD5, ""}:         "its Adler-32 is " + contentWeak + " instead of 1",
		{9, contentWeak, "2", ""}:        "its MD5 is " + contentMD5 + " instead of 2",
		{9, "", "", contentSHA}:          "",
		{9, "", contentMD5, "3"}:         "its SHA-256 is " + contentSHA + " instead of 3",
		{9, "", "2", ""}:                 "its MD5 is " + contentMD5 + " instead of 2",
	} {
		for _, cut := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.HalfReader, iotest.DataErrReader} {
			got, err := io.ReadAll(NewReader(cut(strings.NewReader(content)), want, func(m *Mismatch) error { return errors.New(m.String()) }))
			if difference == "" {
				require.NoError(t, err)
				require.Equal(t, content, string(got))
				continue
			}
			require.EqualError(t, err, difference)
			if want.Bytes <= 9 {
				require.Less(t, len(got), 9)
			}
		}
	}
}

// A connection that breaks does not show that the content is wrong.
func TestReaderPassesErrorsOn(t *testing.T) {
	t.Parallel()
	broken := io.MultiReader(strings.NewReader("Wiki"), iotest.ErrReader(io.ErrUnexpectedEOF))
	_, err := io.ReadAll(NewReader(broken, Sums{9, contentWeak, "", ""}, func(*Mismatch) error { return io.ErrShortWrite }))
	require.Equal(t, io.ErrUnexpectedEOF, err)
}

func TestCheck(t *testing.T) {
	t.Parallel()
	damaged, want := errors.New("damaged"), Sums{9, contentWeak, contentMD5, ""}
	require.NoError(t, Check(strings.NewReader(content), want, damaged))
	for _, other := range []string{"", "Wikipedib", content + "!"} {
		require.ErrorIs(t, Check(strings.NewReader(other), want, damaged), damaged, other)
	}
	require.Equal(t, io.ErrUnexpectedEOF, Check(iotest.ErrReader(io.ErrUnexpectedEOF), want, damaged))
}
