package checksum

import (
	"bytes"
	"hash/adler32"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// The checksum is that of the standard library, however the bytes are cut and wherever they begin.
func TestAdler32(t *testing.T) {
	t.Parallel()
	random := rand.NewChaCha8([32]byte{1})
	numbers := rand.New(random)
	mixed := make([]byte, 3*adlerStretch+5*adlerBlock+3)
	_, err := io.ReadFull(random, mixed)
	require.NoError(t, err)
	for name, all := range map[string][]byte{"random": mixed, "highest": bytes.Repeat([]byte{0xff}, len(mixed)), "zeros": make([]byte, len(mixed))} {
		for round := range 500 {
			from := numbers.IntN(64)
			content := all[from : from+numbers.IntN(1<<(round%12))]
			if round%100 == 0 {
				content = all[from:]
			}
			sum := newAdler()
			for rest := content; len(rest) > 0; {
				n := 1 + numbers.IntN(len(rest))
				_, _ = sum.Write(rest[:n])
				rest = rest[n:]
			}
			want := adler32.New()
			_, _ = want.Write(content)
			require.Equal(t, want.Sum([]byte("x")), sum.Sum([]byte("x")), "%s: %d bytes from %d", name, len(content), from)
		}
	}
}

func BenchmarkAdler32(b *testing.B) {
	content := bytes.Repeat([]byte{0xff, 1, 2}, 256<<10/3)
	for name, sum := range map[string]io.Writer{"own": newAdler(), "standard": adler32.New()} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(content)))
			for b.Loop() {
				_, _ = sum.Write(content)
			}
		})
	}
}
