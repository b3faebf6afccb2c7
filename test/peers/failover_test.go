package main

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// One write still succeeds after the fault. The pause then spans three requests that time out.
func TestPauseSpansFailedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var faulty atomic.Bool
		since := 0
		w := &plainWriter{timeout: 100 * time.Millisecond, write: func(ctx context.Context, _ string) error {
			if faulty.Load() {
				since++
			}
			if since >= 2 && since <= 4 {
				<-ctx.Done()
			}
			return ctx.Err()
		}}
		pause, err := w.longestPause(t.Context(), "", time.Second, func() error {
			faulty.Store(true)
			return nil
		})
		require.NoError(t, err)
		require.Equal(t, 3*w.timeout+4*writePause, pause)
		require.Equal(t, 3, w.failed)
	})
}
