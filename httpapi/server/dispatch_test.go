package server

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestHandlersThatPanic(t *testing.T) {
	ts := newRouteServer(t, nil)
	var err error
	ts.resolver, err = newResolver([]edge.Route{
		edge.Get("/before", func(*edge.Request) { panic("oops") }).Public(),
		edge.Get("/after", func(req *edge.Request) {
			req.String(200, "half an answer")
			req.Writer.Flush()
			panic("oops")
		}).Public(),
	})
	require.NoError(t, err)
	url := ts.Start()
	answer, err := http.Get(url + "/before")
	require.NoError(t, err)
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	answer.Body.Close()
	require.Equal(t, 500, answer.StatusCode)
	require.NotContains(t, string(body), "oops")
	require.Contains(t, ts.Logs.String(), "oops")
	require.Contains(t, ts.Logs.String(), "dispatch_test.go", "the stack tells where")

	answer, err = http.Get(url + "/after")
	require.NoError(t, err)
	_, err = io.ReadAll(answer.Body)
	require.Error(t, err, "half an answer must not look whole")
	answer.Body.Close()
	require.Eventually(t, func() bool { return ts.Do("GET", "/before", "").Code == 500 }, time.Minute, time.Millisecond)
}

func TestShutdownWaitsForRequests(t *testing.T) {
	ts := newRouteServer(t, nil)
	began, proceed := make(chan struct{}), make(chan struct{})
	var err error
	ts.resolver, err = newResolver([]edge.Route{edge.Get("/slow", func(req *edge.Request) {
		close(began)
		<-proceed
		req.WriteEmpty()
	}).Public()})
	require.NoError(t, err)
	address, served := ts.Listen()
	status := make(chan int, 1)
	go func() {
		answer, err := http.Get("http://" + address + "/slow")
		if err != nil {
			status <- 0
			return
		}
		answer.Body.Close()
		status <- answer.StatusCode
	}()
	<-began
	stopped := make(chan error, 1)
	go func() { stopped <- ts.Shutdown(context.Background()) }()
	require.NoError(t, <-served, "a server that is shut down has not failed")
	close(proceed)
	require.Equal(t, 200, <-status)
	require.NoError(t, <-stopped)
	http.DefaultClient.CloseIdleConnections()
}

func TestShutdownHasATimeout(t *testing.T) {
	ts := newRouteServer(t, nil)
	began := make(chan struct{})
	var err error
	ts.resolver, err = newResolver([]edge.Route{edge.Get("/slow", func(req *edge.Request) {
		close(began)
		<-req.Context().Done() // the client is cut off
	}).Public()})
	require.NoError(t, err)
	address, served := ts.Listen()
	apitest.RawRequest(t, "http://"+address, "GET /slow HTTP/1.1\r\nHost: x\r\n\r\n")
	<-began
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, ts.Shutdown(ctx), context.DeadlineExceeded)
	require.NoError(t, <-served)
}

func TestHeadersAreBounded(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits.HeaderBytes = 8 << 10; c.Limits.ReadHeader = 100 * time.Millisecond })
	address, served := ts.Listen()
	for _, head := range []string{
		"GET /ping HTTP/1.1\r\nHost: x\r\nX: " + strings.Repeat("x", 64<<10) + "\r\n\r\n",
		"GET /ping HTTP/1.1\r\nHost: x\r\nX: never", // and nothing more
	} {
		conn := apitest.RawRequest(t, "http://"+address, head)
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err == nil {
			answer.Body.Close()
			require.GreaterOrEqual(t, answer.StatusCode, 400)
		}
	}
	require.NoError(t, ts.Shutdown(t.Context()))
	require.NoError(t, <-served)
}
