package edge

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// endlessView has infinitely many keys, and signals the first read.
type endlessView struct {
	state.View
	begun chan struct{}
	reads int
}

func (v *endlessView) Scan(_, _ []byte, visit func(key, value []byte) (bool, error)) error {
	for {
		if v.reads++; v.reads == 1 {
			close(v.begun)
		}
		if more, err := visit(nil, nil); err != nil || !more {
			return err
		}
	}
}

func (v *endlessView) Close() {}

func (v *endlessView) Index() uint64 { return 1 }

func (v *endlessView) ReleaseIterators() error { return nil }

// endlessReader opens endless views.
type endlessReader struct {
	state.Reader
	view *endlessView
}

func (r endlessReader) View() (state.View, error) { return r.view, nil }

// endlessServer answers /x with a query that scans forever and finds nothing.
func endlessServer(t *testing.T, limit time.Duration) (ts *routeServer, view *endlessView, done chan struct{}) {
	t.Helper()
	view, done = &endlessView{begun: make(chan struct{})}, make(chan struct{})
	ts = newRouteServer(t, nil, func(c *Config) { c.Limits.Query = limit })
	ts.reader = endlessReader{ts.reader, view}
	ts.route(Get("/x", func(req *Request) {
		defer close(done)
		req.StreamLines(func(v state.View, _ *Stream) error {
			for {
				if err := v.Scan(nil, nil, func(_, _ []byte) (bool, error) { return true, nil }); err != nil {
					return err
				}
			}
		})
	}).Public())
	return ts, view, done
}

func TestQueryStopsWhenTheClientDisconnects(t *testing.T) {
	ts, view, done := endlessServer(t, time.Hour)
	conn := apitest.RawRequest(t, ts.Start(), "GET /x HTTP/1.1\r\nHost: x\r\n\r\n")
	<-view.begun
	conn.Close()
	select {
	case <-done:
	case <-time.After(time.Minute):
		t.Fatal("the query does not stop")
	}
	require.Zero(t, strings.Count(ts.Logs.String(), "level=ERROR"), "a client that leaves is no error")
}

func TestQueryThatFindsNothing(t *testing.T) {
	ts, _, _ := endlessServer(t, 20*time.Millisecond)
	got := ts.Do("GET", "/x", "").Want(t, 413, "InvalidRequest")
	require.Contains(t, got.Body.String(), "with too little to show: narrow it down")
}

// A query may take longer than its limit when it has lines to show, or while the client reads them.
func TestLinesGiveTimeToAQuery(t *testing.T) {
	v := newQueryView(context.Background(), nil, time.Second)
	v.until = time.Now().Add(-time.Hour)
	v.extendDeadline(time.Hour + time.Minute)
	require.True(t, v.mayContinue())
	v.until = time.Now().Add(-100 * lineTime)
	for range 1000 {
		v.countLine()
	}
	require.True(t, v.mayContinue())
	require.LessOrEqual(t, time.Until(v.until), time.Second, "no line gives more than the limit")
	v.until = time.Now().Add(-time.Nanosecond)
	require.False(t, v.mayContinue())
	require.Equal(t, command.CodeTooManyItems, command.CodeOf(v.err))
}
