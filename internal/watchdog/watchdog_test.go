package watchdog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var errStalled = errors.New("stalled")

func TestContextEndsWithoutSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, w := Start(t.Context(), time.Minute, errStalled)
		defer w.Stop()
		for range 5 {
			time.Sleep(59 * time.Second)
			w.Step()
		}
		require.NoError(t, w.Err())
		last := time.Now()
		<-ctx.Done()
		require.Equal(t, time.Minute, time.Since(last))
		w.Step()
		require.Equal(t, errStalled, w.Err(), "a late step revives nothing")
	})
}

// trickle delivers a number of bytes every 25 seconds.
type trickle int

func (n trickle) Read([]byte) (int, error) {
	time.Sleep(25 * time.Second)
	return int(n), nil
}

func TestReaderNeedsLeastProgress(t *testing.T) {
	for piece, want := range map[trickle]error{LeastProgress / 2: nil, LeastProgress/2 - 1: errStalled} {
		synctest.Test(t, func(t *testing.T) {
			_, w := Start(t.Context(), time.Minute, errStalled)
			defer w.Stop()
			_, err := io.ReadFull(w.Reader(piece), make([]byte, 10*LeastProgress))
			require.Equal(t, want, err)
		})
	}
}

func TestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := func() error {
			time.Sleep(time.Hour)
			return nil
		}
		ctx, w := Start(t.Context(), time.Minute, errStalled)
		require.NoError(t, w.Pause(slow))
		<-ctx.Done()
		require.Equal(t, errStalled, w.Pause(func() error { panic("called after the end") }))

		_, w = Start(t.Context(), time.Minute, errStalled)
		require.Equal(t, io.ErrShortWrite, w.Pause(func() error { return io.ErrShortWrite }))
		require.Equal(t, io.ErrShortWrite, w.Err())

		_, w = Start(t.Context(), time.Minute, errStalled)
		go func() { _ = w.Pause(slow) }()
		synctest.Wait()
		require.False(t, w.paused.TryLock(), "Stop would not wait")
		time.Sleep(2 * time.Hour)
	})
}

func TestAwaitAbandonsOnlyWorkThatOutlastsItsContext(t *testing.T) {
	for takes, want := range map[time.Duration]error{time.Second: io.EOF, 61 * time.Second: io.EOF, time.Hour: errStalled} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			_, w := Start(t.Context(), time.Minute, errStalled)
			defer w.Stop()
			require.Equal(t, want, w.Await(EndingTime, func() error {
				time.Sleep(takes)
				return io.EOF
			}))
			require.Equal(t, min(takes, time.Minute+EndingTime), time.Since(began))
			time.Sleep(takes)
		})
	}
}

func TestAwaitAsksAfterEachInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		var asked []time.Duration
		hang := func() error {
			<-t.Context().Done()
			return nil
		}
		require.Equal(t, errStalled, Await(ctx, hang, time.Second, func(waited time.Duration) error {
			if asked = append(asked, waited); len(asked) < 3 {
				return nil
			}
			return errStalled
		}))
		require.Equal(t, []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}, asked)
	})
}

func TestGuardNamesTheOldestCallThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung := func(path string, limit time.Duration) error { return fmt.Errorf("%s %s", path, limit) }
		require.NoError(t, Guard(t.Context(), time.Minute, func(ctx context.Context) error {
			done := Busy(ctx, "/slow")
			time.Sleep(time.Minute + EndingTime/4 + 1) // late at one look only
			done()
			time.Sleep(time.Hour)
			return nil
		}, hung))

		hang := func(ctx context.Context) error {
			defer Busy(ctx, "/first")()
			time.Sleep(time.Millisecond)
			defer Busy(ctx, "/second")()
			<-t.Context().Done()
			return nil
		}
		require.EqualError(t, Guard(t.Context(), time.Minute, hang, hung), "/first 1m0s")
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		require.EqualError(t, Guard(interrupted, time.Minute, hang, hung), "/first 2s")
		require.NotPanics(t, Busy(t.Context(), "/unguarded"))
	})
}
