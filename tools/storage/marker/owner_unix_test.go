//go:build unix

package marker

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A mover under another account must be able to read the marker, and to move files to the trash.
func TestTrashInheritsTheAccessOfItsFolder(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	for _, mode := range []fs.FileMode{0o700, 0o775, 0o770 | fs.ModeSetgid, 0o777 | fs.ModeSticky} {
		folder := t.TempDir()
		if os.Getuid() == 0 {
			require.NoError(t, os.Chown(folder, 1234, 5678))
		}
		require.NoError(t, os.Chmod(folder, mode))
		_, err := openStorage(t, "file://localhost"+folder, folder).Ensure(t.Context(), RandomID())
		require.NoError(t, err)

		stat := func(name string) (fs.FileMode, [2]uint32) {
			info, err := os.Stat(filepath.Join(folder, name))
			require.NoError(t, err)
			system := info.Sys().(*syscall.Stat_t)
			return info.Mode(), [2]uint32{system.Uid, system.Gid}
		}
		wantMode, wantOwner := stat(".")
		gotMode, gotOwner := stat(".dapple-trash")
		require.Equal(t, wantMode, gotMode)
		require.Equal(t, wantOwner, gotOwner)
		gotMode, _ = stat(Path)
		require.EqualValues(t, 0o644, gotMode)
	}
}
