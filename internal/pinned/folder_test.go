package pinned_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// pinBehindLink pins base/link/node, where link leads to base/parent.
func pinBehindLink(t *testing.T) (base string, folder *pinned.Folder) {
	base = t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(base, "parent"), 0o700))
	require.NoError(t, os.Symlink("parent", filepath.Join(base, "link")))

	folder, err := pinned.Create(filepath.Join(base, "link", "node"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = folder.Close() })
	return base, folder
}

func relink(t *testing.T, base, target string) {
	require.NoError(t, os.Remove(filepath.Join(base, "link")))
	require.NoError(t, os.Symlink(target, filepath.Join(base, "link")))
}

func TestEveryOperationRefusesAnotherFolder(t *testing.T) {
	base, folder := pinBehindLink(t)
	other := filepath.Join(base, "other", "node")
	require.NoError(t, os.MkdirAll(other, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(other, "file"), []byte("kept"), 0o600))
	relink(t, base, "other")

	file := folder.Path("file")
	_, openErr := folder.OpenFile(file, os.O_WRONLY|os.O_TRUNC, 0)
	_, statErr := folder.Stat(file)
	_, readErr := folder.ReadFile(file)
	_, listErr := folder.ReadDir()
	_, pinErr := folder.PinSubfolder("state")
	for i, err := range []error{
		openErr, statErr, readErr, listErr, pinErr, folder.WriteFile(file, nil), folder.MkdirAll(folder.Path("state")), folder.MakePrivate(file),
		folder.Truncate(file, 0), folder.Rename(file, folder.Path("moved")), folder.Remove(file), folder.RemoveAll(file), folder.Sync(),
	} {
		require.ErrorAs(t, err, new(*halt.SwapError), "operation %d", i)
		require.NotErrorIs(t, err, fs.ErrNotExist, "a caller would take the file for lost")
	}

	content, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, "kept", string(content))
}

func TestSwapIsRememberedAfterTheFolderHasReturned(t *testing.T) {
	base, folder := pinBehindLink(t)
	relink(t, base, "nowhere")
	require.ErrorIs(t, folder.Check(), halt.ErrFolderIncomplete)

	relink(t, base, "parent")
	require.ErrorIs(t, folder.Close(), halt.ErrFolderIncomplete)
}

func TestFailedStatIsNotASwap(t *testing.T) {
	base, folder := pinBehindLink(t)
	relink(t, base, "link") // a loop
	require.NoError(t, folder.Check())

	relink(t, base, "./parent")
	require.NoError(t, folder.WriteFile(folder.Path("file"), nil))
}

func TestSubfolderCountsUntilItIsReleased(t *testing.T) {
	for _, isReleased := range []bool{false, true} {
		_, folder := pinBehindLink(t)
		require.NoError(t, folder.MkdirAll(folder.Path("state")))
		release, err := folder.PinSubfolder("state")
		require.NoError(t, err)

		if isReleased {
			release()
		}
		require.NoError(t, os.Remove(folder.Path("state")))
		if !isReleased {
			release()
		}
		require.Equal(t, isReleased, folder.Check() == nil)
	}
}

func TestEmptyPathIsNotTheWorkingFolder(t *testing.T) {
	_, err := pinned.Create("")
	require.Error(t, err)
}

func TestWorkThatOutlivesCloseFails(t *testing.T) {
	_, folder := pinBehindLink(t)
	require.NoError(t, folder.Close())
	require.ErrorIs(t, folder.WriteFile(folder.Path("file"), nil), fs.ErrClosed)
}

func TestContainsKnowsOtherSpellings(t *testing.T) {
	base, folder := pinBehindLink(t)
	require.NoError(t, folder.MkdirAll(folder.Path("logs")))
	require.NoError(t, os.Symlink("parent/node/logs", filepath.Join(base, "into")))
	require.NoError(t, os.Symlink(t.TempDir(), folder.Path("out")))

	for path, want := range map[string]bool{
		"link/node": true, "parent/node/new/audit": true, "into/audit": true, "link/node/out/audit": true,
		"parent/node2/audit": false, "parent/audit": false,
	} {
		require.Equal(t, want, folder.Contains(filepath.Join(base, path)), path)
	}
}
