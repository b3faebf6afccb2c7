package timing

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSleepEndsWithItsTimeOrItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		start := time.Now()
		require.NoError(t, Sleep(ctx, -time.Minute))
		require.NoError(t, Sleep(ctx, time.Minute))
		require.Equal(t, time.Minute, time.Since(start))

		require.ErrorIs(t, Sleep(ctx, 2*time.Hour), context.DeadlineExceeded)
		require.Equal(t, time.Hour, time.Since(start))
		require.ErrorIs(t, Sleep(ctx, 0), context.DeadlineExceeded)
	})
}

func TestRepeatWorksAfterEachInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		start := time.Now()
		var calls []time.Duration
		Repeat(ctx, time.Minute, func() { calls = append(calls, time.Since(start)) })
		require.Equal(t, []time.Duration{time.Minute, 2 * time.Minute}, calls)
	})
}
