package storage

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// The root of a file system has a lost+found that only root may read. Any other unreadable folder may hide files.
func TestListFolderSkipsLostAndFound(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(root), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "file"), nil, 0o644))
	list := func() (paths []string, err error) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		_ = syscall.Setfsuid(65534) // root may read everything; for other users this changes nothing
		defer syscall.Setfsuid(os.Geteuid())
		err = listFolder(root)(t.Context(), func(f File) error { paths = append(paths, f.Path); return nil })
		return paths, err
	}
	require.NoError(t, os.Mkdir(filepath.Join(root, "lost+found"), 0))
	paths, err := list()
	require.NoError(t, err)
	require.Equal(t, []string{"file"}, paths)

	require.NoError(t, os.Mkdir(filepath.Join(root, "private"), 0))
	_, err = list()
	require.ErrorIs(t, err, fs.ErrPermission)
}
