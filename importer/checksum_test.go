package importer

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A checksum that names its kind is never taken for the other kind.
func TestNamedChecksums(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"md5:d41d8cd9", "adler32:d41d8cd98f00b204e9800998ecf8427e"} {
		_, _, err := parseChecksum(text)
		require.ErrorContains(t, err, "digits", text)
	}
	adler32, _, err := parseChecksum("ad") // the name of a kind, and two digits
	require.NoError(t, err)
	require.Equal(t, "000000ad", adler32)
}
