package mover

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBrokenLinkIsDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	link := func(name, to string) string {
		path := filepath.Join(one, "data", name)
		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, os.Symlink(to, path))
		return path
	}
	for _, name := range []string{"relative", "absolute", "unmounted/f"} {
		s.giveUp("ONE", s.put("ONE", one, name, "content"))
	}
	relative, absolute, folder := link("relative", "gone"), link("absolute", filepath.Join(t.TempDir(), "gone")), link("unmounted", "gone")
	done := s.run()
	require.Equal(t, [2]int64{2, 1}, [2]int64{done.Deleted, done.Failed})
	require.NoFileExists(t, relative)
	require.NoFileExists(t, absolute)
	require.FileExists(t, folder, "the disk behind a broken link to a folder may come back")
}
