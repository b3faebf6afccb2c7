package server

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestClientThatClosesItsSendingSide(t *testing.T) {
	waitFor := func(delay time.Duration) func(*edge.Request) {
		return func(req *edge.Request) {
			if err := timing.Sleep(req.Context(), delay); err != nil {
				req.Fail(err)
				return
			}
			req.WriteEmpty()
		}
	}

	ts := newRouteServer(t, nil)
	var err error
	ts.resolver, err = newResolver([]edge.Route{
		edge.Get("/short", waitFor(80*time.Millisecond)).Public(), edge.Get("/long", waitFor(time.Hour)).Public(),
	})
	require.NoError(t, err)
	ts.Handle("/ui/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if timing.Sleep(r.Context(), 80*time.Millisecond) != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	url := ts.Start()

	ask := func(head string) (int, string) {
		conn := apitest.RawRequest(t, url, head+"\r\nHost: h\r\n\r\n")
		require.NoError(t, conn.(*net.TCPConn).CloseWrite())

		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		defer response.Body.Close()

		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, string(body)
	}

	// Package plainhttp serves the first version, and net/http the second.
	for _, version := range []string{"HTTP/1.1", "HTTP/1.0"} {
		status, body := ask("GET /short " + version)
		assert.Equal(t, http.StatusOK, status, "%s: %s", version, body)

		status, _ = ask("GET /ui/ " + version)
		assert.Equal(t, http.StatusOK, status, version)

		status, body = ask("GET /long " + version)
		assert.Equal(t, http.StatusServiceUnavailable, status, version)
		assert.Contains(t, body, "the client has closed its side of the connection", version)
	}
}
