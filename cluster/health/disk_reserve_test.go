package health

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// measured returns the free space in KiB that Measure reports with a watermark of 1 MiB. The reserve then has 1.5 MiB.
func measured(t *testing.T, r *Reserve, free uint64) (total uint64, inUse bool) {
	t.Helper()
	s, inUse, err := r.Measure(func() (Space, error) { return Space{Free: free << 10, Size: 1 << 40}, nil }, 1<<20)
	require.NoError(t, err)
	return s.Free >> 10, inUse
}

func TestReserve(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can hold space for a file")
	}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, reserveName)
		expect := func(free, total uint64, inUse bool) {
			t.Helper()
			found, used := measured(t, NewReserve(pinned.Unchecked(dir), slog.New(slog.DiscardHandler)), free) // as after a start
			require.Equal(t, total, found)
			require.Equal(t, inUse, used)
		}
		expect(3071, 3071, false)
		require.NoFileExists(t, path, "it would leave less than it holds")
		expect(3072, 3072, false)
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.EqualValues(t, 0o600, info.Mode())
		require.EqualValues(t, 1536<<10, info.Size())
		expect(0, 1536, false)

		r, begin := NewReserve(pinned.Unchecked(dir), slog.New(slog.DiscardHandler)), time.Now()
		outcomes := []error{&os.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}, nil}
		require.NoError(t, r.Write(func() (err error) { err, outcomes = outcomes[0], outcomes[1:]; return err }))
		require.Equal(t, freeDelay, time.Since(begin))
		r.Free()
		require.Equal(t, freeDelay, time.Since(begin), "nothing is left to free")
		expect(1536, 1536, true)
		expect(3071, 3071, true)
		expect(3072, 3072, false)
		expect(1536, 3072, false)

		require.NoError(t, os.Truncate(path, 0))
		require.NoError(t, os.Truncate(path, 1536<<10)) // as copied, without blocks
		expect(100, 100, false)
	})
}

// After an attempt that failed, the file is as before, and the next look tries again.
func TestReserveIsTriedAgain(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can hold space for a file")
	}
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := NewReserve(pinned.Unchecked(t.TempDir()), slog.New(slog.NewTextHandler(&log, nil)))
		r.allocate = func(f *os.File, size int64) error {
			return errors.Join(allocate(f, size/2), &os.PathError{Op: "allocate", Path: f.Name(), Err: syscall.ENOSPC})
		}
		for range 2 {
			_, inUse := measured(t, r, 4096)
			require.False(t, inUse)
			require.NoFileExists(t, r.path)
			time.Sleep(retryTime)
		}
		require.Equal(t, 1, strings.Count(log.String(), "could not reserve"))

		for _, size := range []int64{0, 512 << 10} { // in use, and of a lower watermark
			require.NoError(t, os.WriteFile(r.path, make([]byte, size), 0o600))
			_, inUse := measured(t, r, 4096)
			require.Equal(t, size == 0, inUse)
			info, err := os.Stat(r.path)
			require.NoError(t, err)
			require.Equal(t, size, info.Size())
			time.Sleep(retryTime)
		}
		r.allocate = allocate
		measured(t, r, 4096)
		measured(t, r, 4096-1536)
		info, err := os.Stat(r.path)
		require.NoError(t, err)
		require.EqualValues(t, 1536<<10, info.Size())
		require.Equal(t, 1, strings.Count(log.String(), "holds a reserve"))

		r.Remove()
		r.Remove()
		require.NoFileExists(t, r.path)
		require.NotContains(t, log.String(), "cannot be removed")
	})
}

// A node runs without a reserve if the file system cannot hold one.
func TestNoReserve(t *testing.T) {
	r := NewReserve(pinned.Unchecked(t.TempDir()), slog.New(slog.DiscardHandler))
	r.allocate = func(*os.File, int64) error { return syscall.EOPNOTSUPP }
	for range 2 {
		total, inUse := measured(t, r, 4096)
		require.EqualValues(t, 4096, total)
		require.False(t, inUse)
		require.True(t, r.off)
		require.NoFileExists(t, r.path)
	}
	r.Free()
}

// The reserve does not grow with the disk or the watermark, and the larger file of an earlier version shrinks.
func TestReserveIsSmall(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can hold space for a file")
	}
	r := NewReserve(pinned.Unchecked(t.TempDir()), slog.New(slog.DiscardHandler))
	expect := func(minFree, size int64) {
		t.Helper()
		_, inUse, err := r.Measure(func() (Space, error) { return Space{Free: 1 << 40, Size: 1 << 41}, nil }, minFree)
		require.NoError(t, err)
		require.False(t, inUse)
		info, err := os.Stat(r.path)
		require.NoError(t, err)
		require.Equal(t, size, info.Size())
	}
	expect(0, 128<<20)
	expect(2<<30, 128<<20)
	require.NoError(t, os.Truncate(r.path, 1536<<20))
	expect(0, 128<<20)
	expect(1<<20, 1536<<10)
}
