package server

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// decodingServer decodes bodies: at /x those of everybody, at /w those of clients with a token.
func decodingServer(t *testing.T, limits edge.Limits) *routeServer {
	t.Helper()
	ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits = limits })
	decode := func(req *edge.Request) {
		if _, ok := req.DecodeObject(); ok {
			req.WriteEmpty()
		}
	}
	ts.route(edge.Post("/x", decode).Public(), edge.Post("/w", decode))
	return ts
}

// A client that reads no answer before it has sent everything must get the refusal and not a closed
// connection.
func TestRefusalOfLargeBody(t *testing.T) {
	ts := decodingServer(t, edge.Limits{Body: 1 << 20})
	url := ts.Start()
	for name, tt := range map[string]struct {
		path   string
		size   int
		status int
	}{
		"over the limit": {"/x", 3 << 20, 413},
		"no such path":   {"/none", 3 << 20, 404},
	} {
		conn := apitest.RawRequest(t, url, fmt.Sprintf("POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", tt.path, tt.size))
		_, err := io.WriteString(conn, strings.Repeat(" ", tt.size))
		require.NoError(t, err, name)
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err, name)
		answer.Body.Close()
		require.Equal(t, tt.status, answer.StatusCode, name)
		require.True(t, answer.Close, name)
	}
}

// The deadline of a body, read or not, must not hit the rest of the request, nor the next one on
// the connection.
func TestDeadlineOfABodyEndsWithIt(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits.Stall = 30 * time.Millisecond })
	var err error
	connections := map[string]bool{}
	ts.resolver, err = newResolver([]edge.Route{edge.Post("/slow", func(req *edge.Request) {
		connections[req.Request.RemoteAddr] = true
		if _, ok := req.DecodeObject(); !ok {
			return
		}
		select { // longer than the body's deadline: its passing would cancel the request
		case <-req.Context().Done():
		case <-time.After(4 * ts.Limits().Stall):
			req.WriteEmpty()
		}
	}).Public()})
	require.NoError(t, err)
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	url := ts.Start()
	for range 3 {
		for path, status := range map[string]int{"/slow": 200, "/none": 404} {
			answer, err := client.Post(url+path, "application/json", bytes.NewBufferString(`{"a":1}`))
			require.NoError(t, err)
			_, err = io.Copy(io.Discard, answer.Body)
			require.NoError(t, err)
			answer.Body.Close()
			require.Equal(t, status, answer.StatusCode)
		}
	}
	require.Len(t, connections, 1)
}

// A body that a client announces and never sends must block neither the response nor the connection:
// net/http waits for it before a small response, in the middle of a handler that gives a large one,
// and at the end of a request.
func TestBodyThatNeverComes(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits.Stall = 2 * time.Second }) // also for a client that is slow itself
	var err error
	ts.resolver, err = newResolver([]edge.Route{
		edge.Post("/w", func(req *edge.Request) { req.DecodeObject() }),
		edge.Post("/read", func(req *edge.Request) { req.DecodeObject() }).Public(),
		edge.Get("/large", func(req *edge.Request) { req.WriteText(200, strings.Repeat("x", 100<<10)) }).Public(),
	})
	require.NoError(t, err)
	ts.Store.Full.Store(true)
	url := ts.Start()
	const token = rucio.HeaderToken + ": as-root\r\n"
	for name, tt := range map[string]struct {
		head   string
		status int
	}{
		"no token":         {"POST /w HTTP/1.1\r\nContent-Length: 100\r\n", 401},
		"no path":          {"POST /none HTTP/1.1\r\nContent-Length: 100\r\n", 404},
		"full":             {"POST /w HTTP/1.1\r\nContent-Length: 100\r\n" + token, 503},
		"of any length":    {"POST /w HTTP/1.1\r\nTransfer-Encoding: chunked\r\n", 401},
		"large":            {fmt.Sprintf("POST /w HTTP/1.1\r\nContent-Length: %d\r\n", netHTTPDrainLimit), 401},
		"asked for first":  {"POST /w HTTP/1.1\r\nContent-Length: 100\r\nExpect: 100-continue\r\n", 401},
		"while it is read": {"POST /read HTTP/1.1\r\nContent-Length: 100\r\n", 400},
		"a large answer":   {"GET /large HTTP/1.1\r\nContent-Length: 100\r\n", 200},
		"of an old client": {"POST /w HTTP/1.0\r\nConnection: keep-alive\r\nContent-Length: 100\r\n", 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conn := apitest.RawRequest(t, url, tt.head+"Host: x\r\n\r\n")
			all := bufio.NewReader(conn)
			answer, err := http.ReadResponse(all, nil)
			require.NoError(t, err)
			require.Equal(t, tt.status, answer.StatusCode)
			_, err = io.Copy(io.Discard, answer.Body)
			require.NoError(t, err)
			answer.Body.Close()
			_, err = all.ReadByte()
			require.ErrorIs(t, err, io.EOF, "the connection is of no more use")
		})
	}
}

// A body without an end is read for a while from a client without a token, and not for all that a
// body may have.
func TestEndlessBodyOfAStranger(t *testing.T) {
	ts := decodingServer(t, edge.Limits{})
	conn := apitest.RawRequest(t, ts.Start(), "POST /w HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
	chunk := "10000\r\n" + strings.Repeat(" ", 1<<16) + "\r\n"
	sent := 0
	for ; sent < 1000; sent++ {
		if _, err := io.WriteString(conn, chunk); err != nil {
			break
		}
	}
	require.Less(t, sent<<16, 48<<20, "4 MiB, and what the buffers of two sockets hold")
}

// A handler may take longer than the deadline of a body that it ignores. Closing the connection with that body unread
// would reset it, and the client would lose the end of the response.
func TestSlowResponseToAnIgnoredBody(t *testing.T) {
	const stall = 2 * time.Second
	text := strings.Repeat("x", 100<<10)
	slowly := func(respond func(*edge.Request)) func(*edge.Request) {
		return func(req *edge.Request) {
			time.Sleep(stall/2 + 100*time.Millisecond)
			respond(req)
		}
	}

	ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits.Stall = stall })
	var err error
	ts.resolver, err = newResolver([]edge.Route{
		edge.Get("/whole", slowly(func(req *edge.Request) { req.WriteText(200, text) })).Public(),
		edge.Get("/stream", slowly(func(req *edge.Request) {
			st := req.Stream("text/plain").Uncompressed()
			st.Finish(st.Put(append(st.Open(), text...)))
		})).Public(),
	})
	require.NoError(t, err)
	url := ts.Start()

	for _, path := range []string{"/whole", "/stream"} {
		conn := apitest.RawRequest(t, url, "GET "+path+" HTTP/1.1\r\nHost: x\r\nContent-Length: 32768\r\n\r\n"+strings.Repeat(" ", 32768))
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err, path)
		body, err := io.ReadAll(response.Body)
		response.Body.Close()

		require.NoError(t, err, path)
		require.Len(t, body, len(text), path)
		require.False(t, response.Close, path)
	}
}
