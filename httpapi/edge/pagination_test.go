package edge

import (
	"encoding/base64"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// FuzzCursor checks that an accepted cursor names either keys or a line, and means the same when it is written again.
func FuzzCursor(f *testing.F) {
	for _, at := range []listPosition{{keys: [][]byte{[]byte("outer"), {}}}, {line: []byte("a line"), count: 300}} {
		seed, err := base64.RawURLEncoding.DecodeString(new(page).encodeCursor(at))
		require.NoError(f, err)
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, cursor []byte) {
		var p, again page
		if err := p.decodeCursor(base64.RawURLEncoding.EncodeToString(cursor)); err != nil {
			require.Equal(t, command.CodeInvalidValue, command.CodeOf(err))
			return
		}
		require.NotEqual(t, len(p.after.keys) > 0, len(p.after.line) > 0)
		require.NoError(t, again.decodeCursor(p.encodeCursor(p.after)))
		require.Equal(t, p, again)
	})
}
