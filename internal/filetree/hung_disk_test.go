package filetree

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGuardLeavesOnlyACallThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, to := io.Pipe()
		defer to.Close()
		go func() {
			for range 10 {
				time.Sleep(50 * time.Second)
				_, _ = to.Write([]byte{1})
			}
		}()
		require.NoError(t, Guard(t.Context(), time.Minute, func(ctx context.Context) error {
			_, err := io.ReadFull(Guarded(ctx, "/slow", from), make([]byte, 10))
			time.Sleep(time.Hour) // not at a disk
			return err
		}))
		read := func(ctx context.Context) error {
			_, err := Guarded(ctx, "/mnt/gone", from).Read(make([]byte, 1))
			return err
		}
		require.EqualError(t, Guard(t.Context(), time.Minute, read), "the disk of /mnt/gone does not answer within 1m0s: check its mount")

		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		require.ErrorContains(t, Guard(interrupted, time.Hour, read), "within 2s")

		_, err := Ask("/mnt/gone", func() (int, error) { return from.Read(make([]byte, 1)) })
		require.ErrorIs(t, err, ErrNoAnswer)
		answer, err := Ask("/", func() (int, error) { return 7, nil })
		require.NoError(t, err)
		require.Equal(t, 7, answer)
	})
}
