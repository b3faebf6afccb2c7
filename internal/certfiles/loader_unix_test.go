//go:build unix

package certfiles

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// A second read of the named pipe would block.
func TestPipeIsReadOnceBesideFilesThatChange(t *testing.T) {
	files, pipe := testcert.Loopback(t), filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	both, written := slices.Concat(read(t, files.Cert), read(t, files.Key)), make(chan error, 1)
	go func() { written <- os.WriteFile(pipe, both, 0o600) }()
	loader, err := Open(Files{Cert: pipe, Key: pipe, CA: files.CA}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.NoError(t, <-written)
	first := loader.InUse()

	other := testcert.Loopback(t)
	write(t, files.CA, read(t, other.CA))
	require.NoError(t, loader.Reload())
	require.True(t, other.Pool(t).Equal(loader.InUse().Authorities))
	require.Equal(t, first.Pair.Certificate, loader.InUse().Pair.Certificate)

	require.NoError(t, os.Rename(pipe, files.CA))
	require.ErrorContains(t, loader.Reload(), "is not a regular file")
}
