package edge

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// streamServer streams lines numbers, then ends with err. released counts the handlers that came to
// their deferred end.
func streamServer(t *testing.T, lines int, err error, limits Limits) (ts *routeServer, released chan struct{}) {
	t.Helper()
	ts = newRouteServer(t, nil, func(c *Config) { c.Limits = limits })
	released = make(chan struct{}, 10)
	ts.route(Get("/x", func(req *Request) {
		defer func() { released <- struct{}{} }()
		st := req.Stream(TypeLines)
		st.Finish(func() error {
			for i := range lines {
				if lineErr := st.Line(fmt.Appendf(st.Open(), `{"number":%d}`, i)); lineErr != nil {
					return lineErr
				}
			}
			return err
		}())
	}).Public())
	return ts, released
}

// brokenStreams reads the metric.
func brokenStreams(t *testing.T, ts *routeServer, cause string) float64 {
	t.Helper()
	return apitest.CounterValue(t, ts.registry, "dapple_http_broken_streams_total", "cause", cause)
}

func TestStream(t *testing.T) {
	for _, lines := range []int{0, 1, 10, 50_000} {
		ts, _ := streamServer(t, lines, nil, Limits{})
		answer, err := http.Get(ts.Start() + "/x")
		require.NoError(t, err)
		require.Equal(t, TypeLines, answer.Header.Get("Content-Type"))
		n := 0
		for scanner := bufio.NewScanner(answer.Body); scanner.Scan(); n++ {
			require.Equal(t, fmt.Sprintf(`{"number":%d}`, n), scanner.Text())
		}
		answer.Body.Close()
		require.Equal(t, lines, n)
	}
}

func TestStreamThatFailsBeforeItBegan(t *testing.T) {
	ts, _ := streamServer(t, 3, command.Errorf(command.CodeDIDNotFound, "gone"), Limits{})
	got := ts.Do("GET", "/x", "").Want(t, 404, "DataIdentifierNotFound")
	require.NotContains(t, got.Body.String(), "number")
	require.Zero(t, brokenStreams(t, ts, "server"))
}

// A list that breaks off must not look like a whole one.
func TestStreamThatFailsInTheMiddle(t *testing.T) {
	ts, released := streamServer(t, 50_000, errors.New("disk on fire"), Limits{})
	answer, err := http.Get(ts.Start() + "/x")
	require.NoError(t, err)
	defer answer.Body.Close()
	require.Equal(t, 200, answer.StatusCode)
	_, err = io.Copy(io.Discard, answer.Body)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	<-released
	require.Eventually(t, func() bool { return brokenStreams(t, ts, "server") == 1 }, time.Minute, time.Millisecond)
	require.Contains(t, ts.Logs.String(), "disk on fire")
}

// A client that does not read is let go after the deadline.
func TestStreamToStalledClient(t *testing.T) {
	ts, released := streamServer(t, 20_000_000, nil, Limits{Stall: 50 * time.Millisecond})
	apitest.RawRequest(t, ts.Start(), "GET /x HTTP/1.1\r\nHost: x\r\n\r\n")
	select {
	case <-released:
	case <-time.After(time.Minute):
		t.Fatal("the handler still writes")
	}
	require.Eventually(t, func() bool { return brokenStreams(t, ts, "client") == 1 }, time.Minute, time.Millisecond)
}

func TestStreamToDisconnectedClient(t *testing.T) {
	ts, released := streamServer(t, 20_000_000, nil, Limits{})
	conn := apitest.RawRequest(t, ts.Start(), "GET /x HTTP/1.1\r\nHost: x\r\n\r\n")
	_, err := io.ReadFull(conn, make([]byte, 1000))
	require.NoError(t, err)
	conn.Close()
	<-released
	require.Eventually(t, func() bool { return brokenStreams(t, ts, "client") == 1 }, time.Minute, time.Millisecond)
	require.Zero(t, strings.Count(ts.Logs.String(), "level=ERROR"), "a client that leaves is no error")
}

// The client leaves after the query has succeeded, and before the first byte of the response is sent.
func TestClientLeavesBeforeTheStreamBegins(t *testing.T) {
	for _, uncompressed := range []bool{false, true} {
		ts := newRouteServer(t, nil)
		arrived, ended := make(chan struct{}), make(chan any, 1)
		ts.route(Get("/x", func(req *Request) {
			defer func() { ended <- recover() }()
			st := req.Stream(TypeLines)
			st.uncompressed = uncompressed
			close(arrived)
			<-req.Context().Done()
			st.Finish(nil)
		}).Public())
		conn := apitest.RawRequest(t, ts.Start(), "GET /x HTTP/1.1\r\nHost: x\r\n\r\n")
		<-arrived
		require.NoError(t, conn.Close())
		require.Nil(t, <-ended, "the handler panics")
		require.NotContains(t, ts.Logs.String(), "level=ERROR")
	}
}
