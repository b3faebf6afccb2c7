package storage

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// PFNs are not escaped.
func TestParsePFN(t *testing.T) {
	for pfn, want := range map[string]string{
		"davs://h:443/dav/data/a":        "davs://h:443/dav/data/a",
		"davs://h:443/dav//data/a#b?c=d": "davs://h:443/dav//data/a%23b%3Fc=d",
		"file://localhost/a%62 c+d":      "file://localhost/a%2562%20c+d",
		"file:///tmp/x":                  "file:///tmp/x",
	} {
		u, err := parsePFN(pfn)
		require.NoError(t, err)
		require.Equal(t, want, u.String())
	}
	_, err := parsePFN("davs://h:port/x")
	require.ErrorContains(t, err, "invalid port")
}
