package dump

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The server's answer names the files, but cannot choose their folder.
func TestSplitStaysInItsFolder(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(folder, "dumps"), 0o700))
	err := Split(strings.NewReader("../other\tdata\n"), filepath.Join(folder, "dumps", Placeholder), nil)
	require.ErrorContains(t, err, `"../other"`)
	require.Equal(t, []string{"dumps"}, files(t, folder))
}
