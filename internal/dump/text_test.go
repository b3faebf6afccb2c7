package dump

import (
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

func TestZstdWindowIsBounded(t *testing.T) {
	const begin, lastBlock = "\x28\xb5\x2f\xfd\x00", "\x11\x00\x00a\n"
	text, err := io.ReadAll(Text(io.NopCloser(strings.NewReader(begin + "\x88" + lastBlock)))) // 128 MiB, as zstd --long writes
	require.NoError(t, err)
	require.Equal(t, "a\n", string(text))
	_, err = io.ReadAll(Text(io.NopCloser(strings.NewReader(begin + "\x90" + lastBlock))))
	require.ErrorIs(t, err, zstd.ErrWindowSizeExceeded)
}
