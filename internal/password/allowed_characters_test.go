package password

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckNew(t *testing.T) {
	for _, text := range []string{"secret", "two words", "a\tb", "Größe"} {
		require.NoError(t, CheckNew(text), text)
	}
	for text, cause := range map[string]string{"a ": "ends with a space", "\ta": "begins", "a\nb": "more than one line", "a\x00": "control character", "\x7f": "control"} {
		require.ErrorContains(t, CheckNew(text), cause, text)
	}
}
