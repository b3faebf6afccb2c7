package mover

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func (s *site) awayRSEs() (names []string) {
	s.t.Helper()
	for one, err := range s.ListRSEs(s.t.Context(), "") {
		require.NoError(s.t, err)
		if one.Away {
			names = append(names, one.RSE)
		}
	}
	return names
}

// The mover has the parent of the mount point, whose disk is not mounted while a rule moves a file there.
func TestNothingHappensOnAStorageThatIsAway(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	work, parent := s.folder("WORK"), t.TempDir()
	archive, disk := filepath.Join(parent, "mnt"), filepath.Join(t.TempDir(), "disk")
	s.cfg.Folders = append(s.cfg.Folders, parent)
	s.addRSE("ARCHIVE", "file://localhost"+archive)
	old, cached := s.put("ARCHIVE", archive, "old", "content"), s.put("WORK", work, "cached", "content")
	s.want(cached, "ARCHIVE")
	s.run()
	require.FileExists(t, filepath.Join(archive, ".dapple-trash", "marker"))

	require.NoError(t, os.Rename(archive, disk))
	require.NoError(t, os.Mkdir(archive, 0o755))
	s.want(s.put("WORK", work, "new", "content"), "ARCHIVE")
	s.giveUp("ARCHIVE", old)
	s.giveUp("WORK", cached)
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.ErrorContains(t, m.Run(t.Context()), "lacks the marker of ARCHIVE")
	require.Zero(t, m.Progress())
	written, err := os.ReadDir(archive)
	require.NoError(t, err)
	require.Empty(t, written)
	requireText(t, "content", work, "data", "cached")
	require.Equal(t, []string{"ARCHIVE"}, s.awayRSEs())

	require.NoError(t, os.Remove(archive))
	require.NoError(t, os.Rename(disk, archive))
	require.Equal(t, Progress{Copied: 1, Deleted: 2, Bytes: 7}, s.run())
	require.Empty(t, s.awayRSEs())
}

func TestFolderGetsAMarkerOnlyWithItsFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	unmounted, shared, fresh := s.folder("UNMOUNTED"), s.folder("SHARED"), s.folder("FRESH")
	s.addRSE("TWIN", "file://localhost"+shared)
	s.put("UNMOUNTED", t.TempDir(), "elsewhere", "content")
	s.want(s.put("SHARED", shared, "f", "content"), "FRESH")
	s.run()
	require.NoDirExists(t, filepath.Join(unmounted, ".dapple-trash"))
	require.NoDirExists(t, filepath.Join(shared, ".dapple-trash"))
	require.FileExists(t, filepath.Join(fresh, ".dapple-trash", "marker"))

	// Another host lacks the folder, and records nothing.
	require.NoError(t, os.RemoveAll(fresh))
	s.cfg.Folders = []string{shared}
	s.run()
	require.Empty(t, s.awayRSEs())
	marked, err := s.MarkedStorages(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"UNMOUNTED", "FRESH"}, namesOf(marked))
}

// Two hosts have the same parent folder, and each has only the folder of its own RSE in it.
func TestMoverJudgesOnlyItsOwnStorages(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	parent, otherHost := t.TempDir(), filepath.Join(t.TempDir(), "a")
	a, b := filepath.Join(parent, "a"), filepath.Join(parent, "b")
	s.cfg.Folders = []string{parent}
	s.addRSE("A", "file://localhost"+a)
	s.addRSE("B", "file://localhost"+b)
	s.put("A", a, "f", "content")
	s.put("B", b, "g", "content")
	s.cfg.RSEExpression = "B"
	s.run()
	require.NoDirExists(t, filepath.Join(a, ".dapple-trash"))
	require.FileExists(t, filepath.Join(b, ".dapple-trash", "marker"))
	s.cfg.RSEExpression = "A"
	s.run()
	require.FileExists(t, filepath.Join(a, ".dapple-trash", "marker"))

	require.NoError(t, os.Rename(a, otherHost))
	s.cfg.RSEExpression = "B"
	s.run()
	require.Empty(t, s.awayRSEs())
}

func namesOf(storages []client.MarkedStorage) (names []string) {
	for _, one := range storages {
		names = append(names, one.RSE)
	}
	return names
}
