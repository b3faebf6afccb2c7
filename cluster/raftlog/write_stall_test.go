package raftlog

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testStore(t, t.TempDir())
		defer s.Close()
		s.BeforeSync = func() { time.Sleep(time.Second) }
		go func() { _ = s.Sync(t.Context()) }()
		synctest.Wait()
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, s.Sync(short), context.DeadlineExceeded, "behind another write")
		require.NoError(t, s.Sync(t.Context()))
		require.Zero(t, s.WriteTime())

		s.BeforeSync = nil
		time.Sleep(slowMemory)
		require.NoError(t, s.Sync(t.Context()))
		require.Equal(t, 2*time.Second, s.LongestWrite())
		time.Sleep(time.Second)
		require.Zero(t, s.LongestWrite())

		var reported error
		s.WriteFailed, s.storeLogs = func(err error) { reported = err }, func([]*raft.Log) error { return syscall.EIO }
		require.ErrorIs(t, s.Sync(t.Context()), syscall.EIO)
		require.ErrorIs(t, reported, ErrMustRestart)
	})
}

func TestLargeAppendIsOverdueLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testStore(t, t.TempDir())
		defer s.Close()
		s.RefuseAppend = func() error { time.Sleep(time.Second); return nil }
		for i, c := range []struct{ bytes, overdueMs int }{{10, 900}, {1_000_000, 400}, {2_000_000, 0}} {
			go func() { _ = s.StoreLog(&raft.Log{Index: uint64(i + 1), Data: make([]byte, c.bytes)}) }()
			time.Sleep(900 * time.Millisecond)
			require.InDelta(t, c.overdueMs, s.Overdue().Milliseconds(), 1)
			time.Sleep(time.Second)
			require.Zero(t, s.Overdue())
		}
	})
}
