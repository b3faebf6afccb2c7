package program

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestErrorsCannotMisleadATerminal(t *testing.T) {
	var stderr strings.Builder
	missing := filepath.Join(t.TempDir(), "a\u202eb\u009bc.csv")
	require.NotZero(t, run(t.Context(), []string{"import", missing, "--dry-run"}, io.Discard, &stderr))
	require.Contains(t, stderr.String(), `a\u202eb\u009bc.csv`)
	require.NotContains(t, stderr.String(), "\u202e")
}
