package raftlog

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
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

// A probe is stuck for as long as the process has waited for it, not for as long as the process was paused.
func TestPauseIsNoStuckProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, goOn := testStore(t, t.TempDir()), make(chan struct{})
		defer s.Close()
		s.BeforeSync = func() { <-goOn }
		probed := make(chan error, 1)
		go func() { probed <- s.Probe(t.Context()) }()

		time.Sleep(time.Second)
		require.Equal(t, time.Second, s.Stuck())
		time.Sleep(15 * time.Second) // the process is paused, so no check runs
		require.Equal(t, time.Second+maxStuckStep, s.Stuck())

		close(goOn)
		require.NoError(t, <-probed)
		require.Zero(t, s.Stuck())
	})
}

func TestProbeIsNotMeasuredAsAnAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := testStore(t, t.TempDir())
		defer s.Close()
		var measured []float64
		s.seconds = prometheus.ObserverFunc(func(seconds float64) { measured = append(measured, seconds) })
		s.BeforeSync = func() { time.Sleep(time.Second) } // a transaction syncs twice
		done := make(chan error, 2)

		go func() { done <- s.Probe(t.Context()) }()
		time.Sleep(500 * time.Millisecond)
		go func() { done <- s.StoreLog(&raft.Log{Index: 1}) }()
		time.Sleep(time.Second)
		require.Equal(t, 1500*time.Millisecond, s.Stuck(), "an append that waits must not hide the probe")
		time.Sleep(time.Second)
		require.Equal(t, 500*time.Millisecond, s.Stuck(), "the append's own time")

		require.NoError(t, s.Probe(t.Context()))
		require.Equal(t, 500*time.Millisecond, s.Stuck(), "a probe has run beside an append")

		require.NoError(t, <-done)
		require.NoError(t, <-done)
		require.Equal(t, []float64{2}, measured)
		require.Equal(t, 2*time.Second, s.WriteTime())
		require.Equal(t, 2*time.Second, s.LongestWrite())
	})
}
