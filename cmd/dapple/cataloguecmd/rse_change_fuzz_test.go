package cataloguecmd

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzSizeLimit checks that an accepted limit of an RSE keeps its whole name.
func FuzzSizeLimit(f *testing.F) {
	f.Add([]byte("MinFreeSpace=20GB"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if limit := new(sizeLimit); limit.UnmarshalText(text) == nil {
			require.True(t, strings.HasPrefix(string(text), limit.name+"="))
		}
	})
}
