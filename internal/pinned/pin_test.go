package pinned

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A closed handle stands for a volume that has died: it can no longer be examined.
func TestSwapIsFoundAfterTheOpenFolderHasFailed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "node")
	folder, err := Create(path)
	require.NoError(t, err)
	folder.own.close()
	require.NoError(t, folder.Check())

	require.NoError(t, os.Rename(path, path+".dead"))
	require.NoError(t, os.Mkdir(path, 0o700))
	require.Error(t, folder.Check())
}

func TestNewInodeNumberOfTheOpenFolderIsNotASwap(t *testing.T) {
	folder, err := Create(t.TempDir())
	require.NoError(t, err)
	earlier, err := os.Stat(t.TempDir())
	require.NoError(t, err)

	folder.own.known.Store(&earlier)
	require.NoError(t, folder.Close())
}
