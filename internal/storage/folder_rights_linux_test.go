package storage

import (
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func modeOf(t *testing.T, name string) fs.FileMode {
	t.Helper()
	info, err := os.Stat(name)
	require.NoError(t, err)
	return info.Mode().Perm()
}

func TestUmaskAndSourceFoldersDecideTheRights(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o002))
	const entry = "home/a/" + TrashFolder + "/20260101T000000Z-1"
	for source, want := range map[fs.FileMode][2]fs.FileMode{0o775: {0o644, 0o775}, 0o750: {0o640, 0o770}, 0o744: {0o600, 0o700}, 0o700: {0o600, 0o700}} {
		top := t.TempDir()
		at := finder(t, "file://"+top, WebAccess{}, top)
		put(t, at("home/a/"+TrashFolder+"/marker"), "id")
		original := put(t, at("home/a/private/run/f"), "content")
		require.NoError(t, os.Chmod(top+"/home", 0o700), "a folder above the RSE does not count")
		require.NoError(t, os.Chmod(top+"/home/a/private", source))

		content := contentOf("content", true)
		content.From = original
		require.NoError(t, at("b/run/f").Write(t.Context(), content))
		require.Equal(t, [2]fs.FileMode{want[0], 0o775}, [2]fs.FileMode{modeOf(t, top+"/b/run/f"), modeOf(t, top+"/b/run")})

		require.NoError(t, original.Rename(t.Context(), at(entry+"/private/run/f")))
		require.Equal(t, want, [2]fs.FileMode{modeOf(t, top+"/"+entry+"/private/run/f"), modeOf(t, top+"/"+entry)})
	}
}

// The mode must be right before Rename corrects it, because others could open the copy meanwhile.
func TestMoveByCopyNeverOpensAPrivateFile(t *testing.T) {
	top := t.TempDir()
	at := finder(t, "file://"+top, WebAccess{}, top)
	require.NoError(t, os.WriteFile(top+"/f", []byte("content"), 0o600))
	original, err := os.Stat(top + "/f")
	require.NoError(t, err)
	require.NoError(t, renameByCopy(t.Context(), at("f"), at("g"), original))
	require.Equal(t, fs.FileMode(0o600), modeOf(t, top+"/g"))
}
