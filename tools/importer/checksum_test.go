package importer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// A checksum that names its kind is never taken for the other kind.
func TestNamedChecksums(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"md5:d41d8cd9", "adler32:d41d8cd98f00b204e9800998ecf8427e"} {
		_, _, err := listing.ParseChecksum("", text)
		require.ErrorContains(t, err, "digits", text)
	}
	adler32, _, err := listing.ParseChecksum("", "ad") // the name of a kind, and two digits
	require.NoError(t, err)
	require.Equal(t, "000000ad", listing.FullAdler32(adler32))
}

func TestShortAndWrongChecksums(t *testing.T) {
	t.Parallel()
	for table, cause := range map[string]string{
		"md5\n9e107d9d": "wrong number of digits for md5", "md5\n0": "wrong number", "adler32\n" + strings.Repeat("a", 31): "wrong number",
		"adler32\n" + strings.Repeat("a", 32):  "",
		"checksum\n" + strings.Repeat("a", 40): "SHA-1", "adler32\n0": "too short", "adler32\n6422626": "too short", "adler32\n214382571": "decimal",
		"adler32\n0x0cc707eb": "", "md5sum\nNone": "",
	} {
		files, refused, err := preview(t, "did,size,rse,"+strings.ReplaceAll(table, "\n", "\ns:f,12,R,"))
		require.NoError(t, err)
		require.Equal(t, cause == "", len(files) == 1, table)
		require.Contains(t, strings.Join(refused, "\n"), cause, table)
	}
}
