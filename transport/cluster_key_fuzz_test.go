package transport

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzKeyFile checks that no file gives a short key, a comment as a key, or no key at all. The keys
// stay the same if an editor changes the line breaks.
func FuzzKeyFile(f *testing.F) {
	key, err := NewKey()
	require.NoError(f, err)
	f.Add([]byte("# the new one comes first\n" + key + "\n\n " + key))
	f.Fuzz(func(t *testing.T, file []byte) {
		keys, err := parseKeys(file)
		if err != nil {
			return
		}
		require.NotEmpty(t, keys)
		for _, key := range keys {
			require.True(t, len(key.secret) >= minKey && key.secret[0] != '#', "%q", key.secret)
		}
		again, err := parseKeys(bytes.ReplaceAll(file, []byte("\n"), []byte("\r\n")))
		require.NoError(t, err)
		require.Equal(t, keys, again)
	})
}
