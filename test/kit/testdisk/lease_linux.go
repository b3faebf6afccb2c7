package testdisk

import (
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Lease makes a regular file hang: opening it blocks until Release, or until Linux ends the lease after 45 s. It needs
// no root.
type Lease struct {
	file *os.File
	kind int
	// Release lets the file be opened. The end of the test calls it too.
	Release func()
}

// BlockOpens makes every open of a file hang.
func BlockOpens(t testing.TB, path string) *Lease { return takeLease(t, path, unix.F_WRLCK) }

// BlockWriters makes every open of a file for writing hang.
func BlockWriters(t testing.TB, path string) *Lease { return takeLease(t, path, unix.F_RDLCK) }

func takeLease(t testing.TB, path string, kind int) *Lease {
	t.Helper()
	file, err := os.Open(path)
	require.NoError(t, err)

	lease := &Lease{file: file, kind: kind, Release: sync.OnceFunc(func() { file.Close() })}
	t.Cleanup(lease.Release)

	require.Eventually(t, func() bool { // another process may have the file open for a moment
		_, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, kind)
		return err == nil
	}, time.Minute, 10*time.Millisecond, "no lease on %s", path)
	return lease
}

// AwaitBlocked waits until an open hangs.
func (l *Lease) AwaitBlocked(t testing.TB) {
	t.Helper()
	require.Eventually(t, func() bool {
		kind, err := unix.FcntlInt(l.file.Fd(), unix.F_GETLEASE, 0)
		return err == nil && kind != l.kind
	}, 2*time.Minute, 10*time.Millisecond, "nothing opens %s", l.file.Name())
}
