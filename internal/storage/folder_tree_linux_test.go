package storage

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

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

// A mover gives its temporary file the time of the source before it syncs and renames it. A storage check must not take
// that file for an old leftover.
func TestTemporaryFileIsAsOldAsItsLastChange(t *testing.T) {
	root, lastYear := t.TempDir(), time.Now().AddDate(-1, 0, 0)
	part := partName()
	for _, name := range []string{part, "file"} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), nil, 0o644))
		require.NoError(t, os.Chtimes(filepath.Join(root, name), lastYear, lastYear))
	}

	modified := map[string]time.Time{}
	require.NoError(t, listFolder(root)(t.Context(), func(f File) error { modified[f.Path] = f.Modified; return nil }))
	require.WithinDuration(t, time.Now(), modified[part], time.Hour)
	require.WithinDuration(t, lastYear, modified["file"], time.Hour)
}
