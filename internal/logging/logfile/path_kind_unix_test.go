//go:build unix

package logfile

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A path that does not lead to a regular file stays as it is, whether it is there at the start or appears later.
func TestOnlyRegularFilesAreRenamed(t *testing.T) {
	socket := func(t *testing.T, path string) {
		listener, err := net.Listen("unix", path)
		require.NoError(t, err)
		t.Cleanup(func() { listener.Close() })
	}
	folder := func(t *testing.T, path string) { require.NoError(t, os.Mkdir(path, 0o700)) }
	linkTo := func(create func(*testing.T, string)) func(*testing.T, string) {
		return func(t *testing.T, path string) {
			create(t, path+".to")
			require.NoError(t, os.Symlink(path+".to", path))
		}
	}

	for name, c := range map[string]struct {
		create func(*testing.T, string)
		want   string
	}{
		"socket": {socket, "is a socket"}, "folder": {folder, "is a folder"},
		"to socket": {linkTo(socket), "is a socket"}, "to folder": {linkTo(folder), "is a folder"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir()) // the path of a socket must be short
			running, err := Open("log", slog.New(slog.DiscardHandler), nil)
			require.NoError(t, err)
			defer running.Close()
			require.NoError(t, os.Remove("log"))
			c.create(t, "log")
			before, err := os.Lstat("log")
			require.NoError(t, err)

			_, err = Open("log", slog.New(slog.DiscardHandler), nil)
			require.ErrorContains(t, err, c.want)
			ReopenAll()
			_, err = running.Confirmed().Write([]byte("line\n"))
			require.Error(t, err)

			after, err := os.Lstat("log")
			require.NoError(t, err)
			require.True(t, os.SameFile(before, after))
		})
	}
}

// A link such as /dev/stdout is not rotated, even if the output goes to a regular file that is due.
func TestLinkToOwnOutputIsNotRotated(t *testing.T) {
	dir := t.TempDir()
	out, err := os.Create(filepath.Join(dir, "output"))
	require.NoError(t, err)
	defer out.Close()
	require.NoError(t, out.Truncate(101<<20))
	link := filepath.Join(dir, "stdout")
	require.NoError(t, os.Symlink(out.Name(), link))

	usual := os.Stdout
	os.Stdout = out
	log, err := Open(link, slog.New(slog.DiscardHandler), nil)
	os.Stdout = usual
	require.NoError(t, err)
	_, err = log.Write([]byte("line\n"))
	require.NoError(t, err)
	require.NoError(t, log.Close())

	target, err := os.Readlink(link)
	require.NoError(t, err)
	require.Equal(t, out.Name(), target)
}
