//go:build unix

package logfile

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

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
			running, err := Open("log", nil, slog.New(slog.DiscardHandler), nil)
			require.NoError(t, err)
			defer running.Close()
			require.NoError(t, os.Remove("log"))
			c.create(t, "log")
			before, err := os.Lstat("log")
			require.NoError(t, err)

			_, err = Open("log", nil, slog.New(slog.DiscardHandler), nil)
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
	log, err := Open(link, nil, slog.New(slog.DiscardHandler), nil)
	os.Stdout = usual
	require.NoError(t, err)
	_, err = log.Write([]byte("line\n"))
	require.NoError(t, err)
	require.NoError(t, log.Close())

	target, err := os.Readlink(link)
	require.NoError(t, err)
	require.Equal(t, out.Name(), target)
}

// fill makes a file so large that the next line rotates it.
func fill(t *testing.T, path string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	require.NoError(t, os.Truncate(path, 100<<20-2))
}

func TestTargetOfALinkIsRotated(t *testing.T) {
	link, targets := filepath.Join(t.TempDir(), "link"), t.TempDir()
	first, second, missing := filepath.Join(targets, "first"), filepath.Join(targets, "second"), filepath.Join(targets, "missing")
	fill(t, first)
	fill(t, second)
	require.NoError(t, os.Symlink(first, link))
	log, err := Open(link, nil, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	defer log.Close()

	for _, target := range []string{first, second, missing} {
		if target != first {
			require.NoError(t, os.Remove(link))
			require.NoError(t, os.Symlink(target, link))
			ReopenAll()
		}
		require.NoError(t, log.WriteWait([]byte("line\n"), time.Minute))

		require.True(t, isLink(link), target)
		text, err := os.ReadFile(target)
		require.NoError(t, err)
		require.Equal(t, "line\n", string(text))
	}

	require.Eventually(t, func() bool { // the folder can be removed only after the compression
		rotated, _ := filepath.Glob(filepath.Join(targets, "*-*"))
		return len(rotated) == 2 && filepath.Ext(rotated[0]) == ".gz" && filepath.Ext(rotated[1]) == ".gz"
	}, time.Minute, 20*time.Millisecond)
}

func TestLinkThatChangesToOwnOutputIsNotRotated(t *testing.T) {
	dir := t.TempDir()
	link, output := filepath.Join(dir, "link"), filepath.Join(dir, "output")
	log, err := Open(link, nil, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	defer log.Close()

	fill(t, output)
	out, err := os.Open(output)
	require.NoError(t, err)
	defer out.Close()
	usual := os.Stdout
	os.Stdout = out
	defer func() { os.Stdout = usual }()

	require.NoError(t, os.Remove(link))
	require.NoError(t, os.Symlink(output, link))
	ReopenAll()
	require.NoError(t, log.WriteWait([]byte("line\n"), time.Minute))

	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, entries, 2)
}
