package node_test

import (
	"bytes"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// open returns what is in a folder, itself included, that others than its owner have a permission
// on.
func open(t *testing.T, dir string) (names []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := entry.Info()
		require.NoError(t, err)
		if info.Mode().Type() != fs.ModeSymlink && info.Mode().Perm()&0o077 != 0 {
			names = append(names, info.Mode().String()+" "+path)
		}
		return nil
	}))
	return names
}

// A world-accessible folder and its files are private to their owner after the start. So are the files
// that the node creates, even without a umask. The target of a link outside the folder is not changed.
// The node logs the change once.
func TestDataFolderIsPrivate(t *testing.T) {
	old := syscall.Umask(0)
	defer syscall.Umask(old)
	outside := filepath.Join(t.TempDir(), "outside")
	require.NoError(t, os.WriteFile(outside, nil, 0o644))
	var logs bytes.Buffer
	var dir string
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) {
		dir = cfg.DataDir
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "state"), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "state", "note"), nil, 0o644))
		require.NoError(t, os.Symlink(outside, filepath.Join(dir, "state", "link")))
		cfg.Logger = slog.New(slog.NewTextHandler(&logs, &slog.HandlerOptions{Level: slog.LevelWarn}))
	})
	require.Empty(t, open(t, dir))
	info, err := os.Stat(outside)
	require.NoError(t, err)
	require.Equal(t, fs.FileMode(0o644), info.Mode().Perm())
	cluster.StopNode(0)
	require.Empty(t, open(t, dir))
	require.Equal(t, 1, bytes.Count(logs.Bytes(), []byte("had access to the data folder")), logs.String())

	cluster.StartNode(0)
	cluster.WaitReady()
	cluster.StopNode(0)
	require.Empty(t, open(t, dir))
	require.Equal(t, 1, bytes.Count(logs.Bytes(), []byte("had access to the data folder")), "a second start finds it private")
}

// The lost+found of a file system belongs to root, so the node can neither read nor change it.
func TestLostAndFoundIsLeftAlone(t *testing.T) {
	var found string
	testcluster.Start(t, 1, func(cfg *node.Config) {
		found = filepath.Join(cfg.DataDir, "lost+found")
		require.NoError(t, os.MkdirAll(found, 0o700))
		require.NoError(t, os.Chmod(found, 0o055)) // its owner cannot read it, unless that is root
		t.Cleanup(func() { os.Chmod(found, 0o700) })
	})
	info, err := os.Stat(found)
	require.NoError(t, err)
	require.Equal(t, fs.FileMode(0o055), info.Mode().Perm())
}

// A start narrows every entry that an earlier run has created, and nothing else in the folder.
func TestOnlyOwnEntriesAreNarrowed(t *testing.T) {
	var dir string
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { dir = cfg.DataDir })
	cluster.StopNode(0)
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		require.NoError(t, err)
		return os.Chmod(path, 0o755)
	}))

	require.NoError(t, os.Mkdir(filepath.Join(dir, "photos"), 0o700))
	for _, name := range []string{"notes.txt", "photos/node.json", "statement"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		require.NoError(t, os.Chmod(filepath.Join(dir, name), 0o644))
	}
	require.NoError(t, os.Chmod(filepath.Join(dir, "photos"), 0o755))

	cluster.StartNode(0)
	cluster.WaitReady()
	cluster.StopNode(0)
	require.Equal(t, []string{
		"-rw-r--r-- " + dir + "/notes.txt", "drwxr-xr-x " + dir + "/photos", "-rw-r--r-- " + dir + "/photos/node.json", "-rw-r--r-- " + dir + "/statement",
	}, open(t, dir))
}
