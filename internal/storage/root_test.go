package storage

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A Root without top takes the way of other systems.
func TestRootStaysInItsFolder(t *testing.T) {
	t.Parallel()
	for _, direct := range []bool{true, false} {
		outside := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(outside, "secret"), nil, 0o600))
		root, err := NewRoot(os.OpenRoot(t.TempDir()))
		require.NoError(t, err)
		t.Cleanup(func() { _ = root.Close() })
		if !direct {
			root = &Root{Root: root.Root}
		}
		require.NoError(t, root.Mkdir("d", 0o755))
		for link, to := range map[string]string{"in": "d", "out": outside, "broken": "unmounted"} {
			require.NoError(t, root.Symlink(to, link))
		}
		for _, name := range []string{"out/secret", "../" + filepath.Base(outside) + "/secret", outside + "/secret"} {
			_, err := root.OpenFile(name, os.O_RDONLY, 0)
			require.ErrorContains(t, err, "escapes", name)
		}
		for _, name := range []string{"d", "broken", "broken/f", "out/none"} {
			require.False(t, root.isAbsent(name), name)
		}

		modified := time.Date(2019, 3, 1, 0, 0, 0, 0, time.UTC)
		for _, name := range []string{"d/a", "in/b"} {
			file, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
			require.NoError(t, err)
			root.SetModified(file, name, modified)
			require.NoError(t, file.Close())
		}
		require.ErrorIs(t, root.RenameNew("d/a", "d/b"), ErrExists)
		require.NoError(t, root.RenameNew("d/a", "d/c"))
		info, err := root.Stat("in/c")
		require.NoError(t, err)
		require.Equal(t, modified, info.ModTime().UTC())
	}
}

func TestWriteRemovesOnlyEmptyFolders(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	for _, name := range []string{"empty/a/b", "used/a", "used/b", "linked/a"} {
		require.NoError(t, os.MkdirAll(filepath.Join(folder, name), 0o755))
	}
	require.NoError(t, os.WriteFile(filepath.Join(folder, "used/a/f"), nil, 0o600))
	require.NoError(t, os.Symlink("linked", filepath.Join(folder, "link")))
	at, content := finder(t, "file://"+folder, WebAccess{}, folder), contentOf("new", true)
	content.Displace = func(context.Context) error { return ErrExists }
	require.NoError(t, at("empty").Write(t.Context(), content))
	require.Equal(t, "new", contentAt(t, at("empty")))
	require.ErrorIs(t, at("used").Write(t.Context(), content), ErrExists)
	require.ErrorIs(t, at("link").Write(t.Context(), content), ErrExists)
	require.DirExists(t, filepath.Join(folder, "used/b"))
	require.DirExists(t, filepath.Join(folder, "linked/a"))
}
