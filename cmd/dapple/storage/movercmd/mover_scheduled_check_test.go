package movercmd

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A storage that does not answer keeps the others waiting only for foregroundTime.
func TestTurnsOfChecks(t *testing.T) {
	t.Parallel()
	checks, answer, began := taskQueue{foregroundTime: 10 * time.Millisecond}, make(chan struct{}), 0
	for range 2 {
		checks.runTask(t.Context(), "SLOW", func() { began++; <-answer })
	}
	checked := false
	checks.foregroundTime = time.Hour
	checks.runTask(t.Context(), "OTHER", func() { checked = true })
	require.True(t, checked)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	require.False(t, checks.wait(stopped, time.Hour, 0), "a disk that hangs does not keep the mover from ending")
	require.False(t, checks.wait(t.Context(), 0, 0))
	close(answer)
	require.True(t, checks.wait(t.Context(), time.Hour, time.Hour))
	require.Equal(t, 1, began)
}
