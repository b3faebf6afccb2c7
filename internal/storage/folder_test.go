package storage

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFoldersComeAndGo(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "disk")
	pfn := []string{"file://localhost" + name + "/f"}
	r, err := OpenReplicas([]string{name}, WebAccess{})
	require.NoError(t, err)
	t.Cleanup(r.Close)
	is := func(there bool) error {
		t.Helper()
		all, missing := r.Folders(t.Context())
		_, err := r.Find(pfn)
		if there {
			require.Equal(t, []string{name}, all)
			require.NoError(t, err)
			return nil
		}
		require.Empty(t, all)
		require.ErrorContains(t, err, "is missing")
		return missing[name]
	}
	require.ErrorIs(t, is(false), os.ErrNotExist)
	require.NoError(t, os.Mkdir(name, 0o755))
	is(true)
	is(true)
	require.NoError(t, os.WriteFile(filepath.Join(name, "f"), nil, 0o644))
	is(true)

	require.NoError(t, os.Rename(name, name+".away"))
	require.ErrorIs(t, is(false), os.ErrNotExist)
	require.NoError(t, os.Mkdir(name, 0o755))
	looksEmpty := func(want bool) {
		t.Helper()
		is(true)
		for _, expected := range []string{"", "f"} {
			empty, err := r.LooksEmpty(t.Context(), "file://localhost"+name+"/", expected)
			require.NoError(t, err)
			require.Equal(t, want, empty)
		}
	}
	looksEmpty(true)
	require.NoError(t, os.Remove(name))
	require.NoError(t, os.Rename(name+".away", name))
	looksEmpty(false)
}

// A disk that does not answer is asked once, and does not keep the others waiting.
func TestDiskWithoutAnswer(t *testing.T) {
	t.Parallel()
	f, err := newFolder(t.TempDir())
	require.NoError(t, err)
	defer f.close()
	find := func() (Replica, error) {
		return (&Replicas{folders: []*folder{f}}).inFolders(&url.URL{Path: f.path + "/f"})
	}
	require.NoError(t, f.checkPresent(t.Context()))
	file, err := find()
	require.NoError(t, err)
	require.False(t, Hangs(file))

	f.setLooking(true) // as a check that has no answer yet
	require.ErrorIs(t, f.checkPresent(t.Context()), errNoAnswer)
	require.True(t, Hangs(file))
	_, err = find()
	require.ErrorIs(t, err, errNoAnswer)

	f.setLooking(false)
	require.False(t, Hangs(file))
	require.NoError(t, f.checkPresent(t.Context()))
	_, err = find()
	require.NoError(t, err)
}

// A deletion that a disk has kept waiting for too long leaves the file, which may be a new copy.
func TestLateDeletionLeavesTheFile(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	r, err := OpenReplicas([]string{folder}, WebAccess{})
	require.NoError(t, err)
	t.Cleanup(r.Close)
	r.Folders(t.Context())
	for _, name := range []string{"f", "d/f"} {
		path := filepath.Join(folder, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, nil, 0o644))
		file, err := r.Find([]string{"file://localhost" + path})
		require.NoError(t, err)
		late, end := context.WithCancelCause(t.Context())
		end(os.ErrDeadlineExceeded)
		require.ErrorIs(t, file.Delete(late), os.ErrDeadlineExceeded)
		require.FileExists(t, path)
		require.NoError(t, file.Delete(t.Context()))
		require.NoFileExists(t, path)
	}
}

func findInFolder(t *testing.T, folder, name string) Stored {
	t.Helper()
	r, err := OpenReplicas([]string{folder}, WebAccess{})
	require.NoError(t, err)
	t.Cleanup(r.Close)
	file, err := r.Find([]string{"file://localhost" + folder + "/" + name})
	require.NoError(t, err)
	return file.(Stored)
}

// On a disk that ignores case, such as exFAT, run1.dat opens the file RUN1.DAT, and the folder lists only that name.
func TestNameMustBeListedInItsOwnSpelling(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "RUN1.DAT"), nil, 0o644))
	require.NoError(t, CheckSpelling(findInFolder(t, folder, "RUN1.DAT")))
	require.ErrorIs(t, CheckSpelling(findInFolder(t, folder, "run1.dat")), ErrShared)
}

func TestLinkToAnotherDiskIsNamedAsTheCause(t *testing.T) {
	t.Parallel()
	folder, disk := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(disk, "f"), nil, 0o644))
	require.NoError(t, os.Symlink(disk, filepath.Join(folder, "raw")))
	file := findInFolder(t, folder, "raw/f")
	_, err := file.Open(t.Context(), true)
	require.ErrorContains(t, err, "behind a symbolic link")
	_, err = file.Stat(t.Context())
	require.ErrorContains(t, err, "behind a symbolic link")
}
