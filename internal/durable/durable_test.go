package durable

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func onSync(t *testing.T, sync func(*os.File) error) (path string) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot sync a folder")
	}
	path = filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte("old"), 0o600))
	original := syncFile
	syncFile = sync
	t.Cleanup(func() { syncFile = original })
	return path
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func TestContentIsSyncedBeforeTheRenameAndTheFolderAfterIt(t *testing.T) {
	var path string
	var syncs []string
	path = onSync(t, func(f *os.File) error {
		what := "folder"
		if f.Name() != filepath.Dir(path) {
			what = read(t, f.Name()) + " content"
		}
		syncs = append(syncs, what+" while the file is "+read(t, path))
		return nil
	})
	require.NoError(t, WriteFile(path, []byte("new")))
	require.Equal(t, []string{"new content while the file is old", "folder while the file is new"}, syncs)
}

func TestFailedSyncKeepsTheOldFile(t *testing.T) {
	path := onSync(t, func(*os.File) error { return syscall.EIO })
	require.ErrorIs(t, WriteFile(path, []byte("new")), syscall.EIO)
	require.Equal(t, "old", read(t, path))
	entries, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, entries, 1)
	require.ErrorIs(t, SyncFolder(filepath.Dir(path)), syscall.EIO)
}

func TestFolderThatCannotBeSyncedIsNoError(t *testing.T) {
	path := onSync(t, func(*os.File) error { return syscall.EINVAL })
	require.NoError(t, SyncFolder(filepath.Dir(path)))
}
