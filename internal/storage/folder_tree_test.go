package storage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// linkedFolder makes files, and symbolic links from names to targets.
func linkedFolder(t *testing.T, files []string, links map[string]string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for _, name := range files {
		name = filepath.Join(folder, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, nil, 0o600))
	}
	for name, target := range links {
		require.NoError(t, os.Symlink(filepath.Join(folder, target), filepath.Join(folder, name)))
	}
	return folder
}

// listed returns the paths of a listing, and whether each is an alias.
func listed(t *testing.T, folder string) (map[string]bool, error) {
	t.Helper()
	tree, err := OpenTree("file://"+folder, Access{})
	require.NoError(t, err)
	got := map[string]bool{}
	err = tree.List(t.Context(), func(f File) error {
		require.NotContains(t, got, f.Path, "twice")
		require.False(t, f.Modified.IsZero())
		got[f.Path] = f.Alias
		return nil
	})
	return got, err
}

// Files behind symbolic links are in the storage, like all others.
func TestListFolderFollowsLinks(t *testing.T) {
	folder := linkedFolder(t, []string{"disk/data/a", "disk2/b", "disk2/sub/c", "pool/d"}, map[string]string{
		"link": "disk", "disk/more": "disk2", "disk/d": "pool/d", "disk/old": "disk/data", "disk/data/self": "disk/data", "disk2/sub/top": "disk", "disk2/now": "disk2/sub",
	})
	got, err := listed(t, folder+"/link")
	require.NoError(t, err)
	for name, alias := range map[string]bool{
		"data/a": false, "more/b": false, "more/sub/c": false, "d": false, "old/a": true, "data/self/a": true, "more/sub/top/data/a": true, "more/now/c": true,
	} {
		require.Contains(t, got, name)
		require.Equal(t, alias, got[name], name)
	}
	require.NotContains(t, got, "data/self/self/a")
}

// A part of the storage that cannot be listed is an error, or its files would look lost.
func TestListFolderNamesWhatItCannotList(t *testing.T) {
	folder := linkedFolder(t, []string{"disk/a", "file", "twice/a", "pool/a", "in/a", "pool/sub/a"}, map[string]string{
		"disk/away": "not-mounted", "twice/one": "pool", "twice/two": "pool", "nowhere": "none", "in/one": "pool/sub", "in/two": "pool",
	})
	for name, want := range map[string]string{
		"disk": "/disk/away: ", "twice": "/twice/one and " + folder + "/twice/two lead to the same files", "in": "lead to the same files", "nowhere": "none", "file": "not a directory",
	} {
		_, err := listed(t, filepath.Join(folder, name))
		require.ErrorContains(t, err, want)
	}
	if os.Getuid() != 0 { // who may read everything
		closed := filepath.Join(folder, "pool", "closed")
		require.NoError(t, os.Mkdir(closed, 0))
		_, err := listed(t, filepath.Join(folder, "pool"))
		require.ErrorContains(t, err, closed)
	}
}

// A disk that is not mounted has lost nothing.
func TestLinksThatLeadNowhere(t *testing.T) {
	folder := linkedFolder(t, []string{"disk/a"}, map[string]string{"disk/away": "not-mounted"})
	tree, err := OpenTree("file://"+folder+"/disk", Access{})
	require.NoError(t, err)
	for _, name := range []string{"away", "away/data/b"} {
		_, err := tree.Exists(t.Context(), name)
		require.ErrorContains(t, err, "cannot follow the symbolic link", name)
	}
}
