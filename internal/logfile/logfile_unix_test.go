//go:build unix

package logfile

import (
	"bufio"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var discard = slog.New(slog.DiscardHandler)

// awaitContent waits until a file has a content. The queue writes in the background.
func awaitContent(t *testing.T, path, want string) {
	t.Helper()
	require.Eventually(t, func() bool {
		got, _ := os.ReadFile(path)
		return string(got) == want
	}, time.Minute, time.Millisecond, "%s does not have %q", path, want)
}

func TestReopenAfterARename(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.log")
	f, err := Open(path, nil, discard, nil)
	require.NoError(t, err)
	f.Write([]byte("before\n"))
	awaitContent(t, path, "before\n")
	require.NoError(t, os.Rename(path, path+".1"))
	ReopenAll()
	f.Write([]byte("after\n"))
	require.NoError(t, f.Close())
	awaitContent(t, path, "after\n")
	awaitContent(t, path+".1", "before\n")
}

func TestOpenFailsForAFileThatCannotBeWritten(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	_, err := Open(filepath.Join(file, "audit.log"), nil, discard, nil)
	require.ErrorContains(t, err, "audit.log")
}

// A pipe without a reader blocks no caller. Its line is reported as unconfirmed, and arrives later.
func TestPipeWithALateReader(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	var dropped atomic.Int64
	f, err := Open(path, nil, discard, func(lines int) { dropped.Add(int64(lines)) })
	require.NoError(t, err)
	_, err = f.Confirmed().Write([]byte("late\n"))
	require.Error(t, err)

	reader, err := os.Open(path)
	require.NoError(t, err)
	line, err := bufio.NewReader(reader).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "late\n", line)

	require.NoError(t, reader.Close())
	f.Write([]byte("lost\n"))
	require.Eventually(t, func() bool { return dropped.Load() == 1 }, time.Minute, time.Millisecond, "a closed pipe loses a line unnoticed")
	require.NoError(t, f.Close())
}

// smallDisk is a file that can grow by a number of bytes.
type smallDisk struct {
	*os.File
	free int
}

func (d *smallDisk) Write(p []byte) (int, error) {
	n, _ := d.File.Write(p[:min(len(p), d.free)])
	if d.free -= n; n < len(p) {
		return n, syscall.ENOSPC
	}
	return n, nil
}

func TestLineAfterAFullDiskStandsAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.log")
	file, err := os.Create(path)
	require.NoError(t, err)
	disk := &smallDisk{File: file}
	out := &output{WriteCloser: disk, path: path, target: path, regular: true}
	for _, free := range []int{99, 2, 0, 99, 0, 99, 3} {
		disk.free = free
		out.Write([]byte("line\n"))
	}
	require.NoError(t, out.Close())

	restarted, err := Open(path, nil, discard, nil)
	require.NoError(t, err)
	restarted.Write([]byte("line\n"))
	require.NoError(t, restarted.Close())
	awaitContent(t, path, "line\nli\nline\nline\nlin\nline\n")
}
