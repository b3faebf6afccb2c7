package logqueue

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// reader accepts nothing until open is closed, and fails while err is set.
type reader struct {
	open chan struct{}
	err  error
	strings.Builder
}

func (r *reader) Write(p []byte) (int, error) {
	<-r.open
	if r.err != nil {
		return 0, r.err
	}
	return r.Builder.Write(p)
}

func newQueue(bytes int) (*Queue, *reader) {
	r := &reader{open: make(chan struct{})}
	return New(Config{Out: r, Bytes: bytes, Resumed: func(n int) { fmt.Fprintln(r, "dropped", n) }}), r
}

func TestBlockedReaderLosesTheOldestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, r := newQueue(3 * (entryBytes + 2))
		for i := range 10 {
			fmt.Fprintln(q, i)
			synctest.Wait()
		}
		require.ErrorIs(t, q.Flush(time.Minute), ErrBlocked)
		require.Equal(t, time.Minute, q.Blocked())
		require.Equal(t, 3, q.Pending())

		close(r.open)
		require.NoError(t, q.Flush(time.Minute))
		require.Equal(t, "0\ndropped 6\n7\n8\n9\n", r.String())
		require.EqualValues(t, 6, q.Dropped())
		synctest.Wait()
		require.Zero(t, q.Blocked())
	})
}

func TestFailedWritesAreCountedAndReportedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, r := newQueue(1 << 20)
		close(r.open)
		r.err = io.ErrClosedPipe
		require.ErrorIs(t, q.WriteWait([]byte("a\nb\n"), time.Second), io.ErrClosedPipe)
		require.NoError(t, q.Flush(time.Second))
		r.err = nil
		require.NoError(t, q.WriteWait([]byte("c\n"), time.Second))
		require.Equal(t, "c\ndropped 2\n", r.String())
	})
}

func TestWriteWaitWaitsOnceForABlockedReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, r := newQueue(1 << 20)
		begin := time.Now()
		for range 3 {
			require.ErrorIs(t, q.WriteWait([]byte("a\n"), time.Second), ErrBlocked)
		}
		require.Equal(t, time.Second, time.Since(begin))
		close(r.open)
		require.NoError(t, q.Flush(time.Second))
		require.Equal(t, "a\na\na\n", r.String())
	})
}

// The queue changes no line, even if the caller changes a value before the line is written.
func TestHandlerPrintsWhatTheCallerLogged(t *testing.T) {
	options := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}
	log := func(l *slog.Logger) {
		list, counts := []string{"a", "b c"}, map[string]int{"x": 1}
		l.Debug("below the level")
		l.With("node", "n1").WithGroup("g").Info("text", "list", list, "error", errors.New("it failed"), "none", nil,
			"address", netip.MustParseAddr("192.0.2.1"), "nil", (*url.URL)(nil), "after", time.Second, slog.Group("in", "counts", counts))
		list[0], counts["x"] = "changed", 2
	}
	for _, handler := range []func(io.Writer) slog.Handler{
		func(w io.Writer) slog.Handler { return slog.NewTextHandler(w, options) },
		func(w io.Writer) slog.Handler { return slog.NewJSONHandler(w, options) },
	} {
		synctest.Test(t, func(t *testing.T) {
			var want strings.Builder
			direct := slog.New(handler(&want))
			direct.Info("first")
			log(direct)

			r := &reader{open: make(chan struct{})}
			queued, q, created := Logger(slog.New(handler(r)))
			require.True(t, created)
			queued.Info("first")
			log(queued)
			close(r.open)
			require.NoError(t, q.Flush(time.Second))
			require.Equal(t, want.String(), r.String())

			_, same, created := Logger(queued.With("a", 1))
			require.False(t, created)
			require.Same(t, q, same)
		})
	}
}

func TestBlockedHandlerAccountsForEveryRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reader{open: make(chan struct{})}
		logger, q, _ := Logger(slog.New(slog.NewTextHandler(r, &slog.HandlerOptions{Level: slog.LevelError})))
		for range 100 {
			logger.Error("large", "text", strings.Repeat("x", LogBytes/10))
		}
		close(r.open)
		require.NoError(t, q.Flush(time.Second))
		written := strings.Count(r.String(), "msg=large")
		require.LessOrEqual(t, written, 11)
		require.EqualValues(t, 100-written, q.Dropped())
		require.True(t, strings.Contains(r.String(), fmt.Sprintf("slow or gone\" lines=%d\n", 100-written)))
	})
}
