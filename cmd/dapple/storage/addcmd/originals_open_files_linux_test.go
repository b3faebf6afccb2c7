package addcmd

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A program that has mapped a file can write to it without any descriptor.
func TestInUseSeesAMappedFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f")
	require.NoError(t, os.WriteFile(name, []byte("1"), 0o600))
	file, err := os.Open(name)
	require.NoError(t, err)
	defer file.Close()
	if _, known := askKernel(file); !known {
		t.Skip("this file system has no leases")
	}
	require.False(t, InUse(file, name))

	writer, err := os.OpenFile(name, os.O_RDWR, 0)
	require.NoError(t, err)
	mapped, err := syscall.Mmap(int(writer.Fd()), 0, 1, syscall.PROT_WRITE, syscall.MAP_SHARED)
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	require.True(t, InUse(file, name))
	require.NoError(t, syscall.Munmap(mapped))
	require.False(t, InUse(file, name))
}
