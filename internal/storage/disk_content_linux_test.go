package storage

import (
	"os"
	"path/filepath"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// isCached reports whether the first page of a file is in the page cache.
func isCached(t *testing.T, name string) bool {
	t.Helper()
	file, err := os.Open(name)
	require.NoError(t, err)
	defer file.Close()
	page, err := unix.Mmap(int(file.Fd()), 0, 1, unix.PROT_READ, unix.MAP_SHARED)
	require.NoError(t, err)
	var resident byte
	_, _, failure := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&page[0])), 1, uintptr(unsafe.Pointer(&resident)))
	require.Zero(t, failure)
	require.NoError(t, unix.Munmap(page))
	return resident&1 != 0
}

func TestCheckReadsTheDiskAndNotThePageCache(t *testing.T) {
	folder := t.TempDir()
	var system unix.Statfs_t
	require.NoError(t, unix.Statfs(folder, &system))
	if system.Type == unix.TMPFS_MAGIC {
		t.Skip("the temporary folder has no disk")
	}
	name := filepath.Join(folder, "f")
	require.NoError(t, os.WriteFile(name, make([]byte, 1<<16), 0o644))
	replicas, err := OpenReplicas([]string{folder}, WebAccess{})
	require.NoError(t, err)
	defer replicas.Close()
	file, err := replicas.Find([]string{"file://" + name})
	require.NoError(t, err)
	// The kernel skips a page that is busy at that moment.
	require.Eventually(t, func() bool {
		body, err := file.Open(t.Context(), true)
		return err == nil && body.Close() == nil && !isCached(t, name)
	}, 10*time.Second, 10*time.Millisecond)
	require.NoError(t, Sync(file))
}
