package marker

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMarkerStaysUntilItIsReplaced(t *testing.T) {
	folder := t.TempDir()
	found, err := Read(filepath.Join(folder, "missing"))
	require.NoError(t, err)
	require.Empty(t, found)
	_, err = Ensure(filepath.Join(folder, "missing"), "A")
	require.ErrorIs(t, err, os.ErrNotExist)

	first, err := Ensure(folder, "A")
	require.NoError(t, err)
	again, err := Ensure(folder, "B")
	require.NoError(t, err)
	require.NoError(t, Check("A", folder, first, again))

	second, err := Replace(folder, "A")
	require.NoError(t, err)
	found, err = Read(folder)
	require.NoError(t, err)
	require.Equal(t, second, found)
	require.ErrorContains(t, Check("A", folder, first, found), "has another marker")

	require.NoError(t, os.WriteFile(filepath.Join(folder, Path), []byte("<html>Please log in to see this page</html>"), 0o644))
	found, err = Read(folder)
	require.NoError(t, err)
	require.ErrorIs(t, Check("A", folder, second, found), ErrAway)
}
