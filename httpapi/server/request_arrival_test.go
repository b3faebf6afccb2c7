package server

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// smallNode has 256 MiB, TLS and HTTP/2. Its route /hold waits for the end of the test, without reading its body.
type smallNode struct {
	*routeServer
	url      string
	tls      *tls.Config
	holding  atomic.Int64
	requests sync.WaitGroup
}

func newSmallNode(t *testing.T) *smallNode {
	files := testcert.Loopback(t)
	s := &smallNode{tls: &tls.Config{RootCAs: files.Pool(t)}}
	s.routeServer = newRouteServer(t, nil, func(c *edge.Config) {
		c.HTTP2, c.TLS, c.Limits.Body = true, &edge.TLSFiles{Cert: files.Cert, Key: files.Key}, 16<<20
		c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: sizedHeap(0)})
	})

	hold := func(req *edge.Request) {
		s.holding.Add(1)
		<-t.Context().Done()
	}
	read := func(req *edge.Request) {
		if _, ok := req.DecodeObject(); ok {
			req.WriteEmpty()
		}
	}
	s.route(edge.Post("/hold", hold), edge.Post("/read", read), edge.Post("/ping", (*edge.Request).WriteEmpty).Public())
	s.url = strings.Replace(s.Start(), "http:", "https:", 1)
	t.Cleanup(s.requests.Wait)
	return s
}

// connect opens one connection.
func (s *smallNode) connect(t *testing.T, http2 bool) *http.ClientConn {
	transport := &http.Transport{TLSClientConfig: s.tls.Clone(), ForceAttemptHTTP2: http2}
	conn, err := transport.NewClientConn(t.Context(), "https", strings.TrimPrefix(s.url, "https://"))
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// post returns the response without its body, or nil if there is none.
func (s *smallNode) post(conn *http.ClientConn, path string, body []byte, headerBytes int) *http.Response {
	r, _ := http.NewRequestWithContext(s.T.Context(), http.MethodPost, s.url+path, bytes.NewReader(body))
	r.Header.Set(rucio.HeaderToken, "as-ann")
	r.Header.Set("X-Padding", strings.Repeat("x", headerBytes))

	response, err := conn.RoundTrip(r)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response
}

func TestRequestsBeyondTheBudgetAreRefusedBeforeTheirHandler(t *testing.T) {
	for name, c := range map[string]struct {
		http2                        bool
		conns, streams, header, body int
	}{
		"streams":       {http2: true, conns: 3, streams: 200, body: 60_000},
		"large headers": {conns: 320, streams: 1, header: 60_000},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSmallNode(t)
			var refused atomic.Int64
			for range c.conns {
				conn := s.connect(t, c.http2)
				require.NotNil(t, s.post(conn, "/ping", nil, 0), "the client learns the server's settings")
				for range c.streams {
					s.requests.Go(func() {
						if got := s.post(conn, "/hold", make([]byte, c.body), c.header); got != nil && t.Context().Err() == nil {
							assert.Equal(t, http.StatusServiceUnavailable, got.StatusCode)
							assert.NotEmpty(t, got.Header.Get("Retry-After"))
							refused.Add(1)
						}
					})
				}
			}

			all := int64(c.conns * c.streams)
			require.Eventually(t, func() bool { return s.holding.Load()+refused.Load() == all }, time.Minute, time.Millisecond)
			require.Positive(t, refused.Load())
			require.InDelta(t, 30<<20, s.Gate.Arrivals.Used(), 2<<20)
			require.EqualValues(t, refused.Load(), apitest.CounterValue(t, s.Registry(), "dapple_http_limit_refusals_total", "limit", "memory_share"))
			require.Equal(t, http.StatusOK, s.post(s.connect(t, c.http2), "/ping", nil, 0).StatusCode, "a probe passes")
		})
	}
}

func TestProbePassesAFullBudget(t *testing.T) {
	s := newSmallNode(t)
	_, err := s.Gate.Arrivals.TryTake("others", s.Gate.Arrivals.Total)
	require.NoError(t, err)

	conn := s.connect(t, true)
	require.Equal(t, http.StatusServiceUnavailable, s.post(conn, "/read", []byte("{}"), 0).StatusCode)
	require.Equal(t, http.StatusOK, s.post(conn, "/ping", nil, 0).StatusCode)
}

func TestStreamIsResetIfEvenItsRefusalHasNoRoom(t *testing.T) {
	s := newSmallNode(t)
	_, err := s.Gate.Arrivals.TryTake("others", s.Gate.Arrivals.Total)
	require.NoError(t, err)
	_, err = s.Gate.Refused.TryTake("others", s.Gate.Refused.Total)
	require.NoError(t, err)

	conn := s.connect(t, true)
	require.Nil(t, s.post(conn, "/read", []byte("{}"), 0))
	require.NoError(t, conn.Err(), "the connection stays open")
}

func TestStreamWithoutAWindowEnds(t *testing.T) {
	s := newSmallNode(t)
	s.Limits().Stall = 100 * time.Millisecond
	transport := &http.Transport{TLSClientConfig: s.tls.Clone(), ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 1}}
	defer transport.CloseIdleConnections()

	response, err := (&http.Client{Transport: transport}).Get(s.url + "/unknown")
	require.NoError(t, err)
	defer response.Body.Close()
	require.Eventually(t, func() bool { return s.Gate.Arrivals.Used() == 0 }, time.Minute, time.Millisecond)
}

func TestUnreadBodiesBlockNoOtherStream(t *testing.T) {
	s := newSmallNode(t)
	conn := s.connect(t, true)
	require.NotNil(t, s.post(conn, "/ping", nil, 0))

	large := []byte(`{"a": "` + strings.Repeat("x", 2<<20) + `"}`)
	for range 200 {
		s.requests.Go(func() { s.post(conn, "/hold", large, 0) })
	}
	require.Eventually(t, func() bool { return s.holding.Load() == 200 }, time.Minute, time.Millisecond)

	require.Equal(t, http.StatusOK, s.post(conn, "/read", large, 0).StatusCode)
}

func TestLargeHeaderWaitsForItsMemory(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		s := newSmallNode(t)
		others, err := s.Gate.Headers.TryTake("others", s.Gate.Headers.Total)
		require.NoError(t, err)

		conn, responses := s.connect(t, http2), make(chan *http.Response, 1)
		go func() { responses <- s.post(conn, "/ping", nil, 12_000) }()

		body := []byte(`{"a": "` + strings.Repeat("x", 100_000) + `"}`)
		for _, size := range []int{10_000, len(body) - 2} {
			require.Equal(t, http.StatusOK, s.post(s.connect(t, http2), "/read", append(body[:size:size], `"}`...), 100).StatusCode, "a body is not a header")
		}
		require.Empty(t, responses)

		others.Release()
		require.Equal(t, http.StatusOK, (<-responses).StatusCode)
		require.Eventually(t, func() bool { return s.Gate.Headers.Used() == 0 }, time.Minute, time.Millisecond)
	}
}

func TestConnectionsReturnTheMemoryOfTheirHeaders(t *testing.T) {
	s := newSmallNode(t)
	for range 50 { // more than fit, and none is closed by its client
		require.Equal(t, http.StatusOK, s.post(s.connect(t, true), "/ping", nil, 60_000).StatusCode)
	}

	s = newSmallNode(t)
	conn, err := tls.Dial("tcp", strings.TrimPrefix(s.url, "https://"), s.tls)
	require.NoError(t, err)
	_, err = io.WriteString(conn, "POST /ping HTTP/1.1\r\nHost: x\r\n\r\nPOST /ping HTTP/1.1\r\n")
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())

	_, err = io.WriteString(conn, "X-Padding: "+strings.Repeat("x", 20_000))
	require.NoError(t, err)
	require.Eventually(t, func() bool { return s.Gate.Headers.Used() > 0 }, time.Minute, time.Millisecond)
	require.NoError(t, conn.Close())
	require.Eventually(t, func() bool { return s.Gate.Headers.Used() == 0 }, time.Minute, time.Millisecond)
}

func TestStalledBodyOfAStreamMayBeSentAgain(t *testing.T) {
	s := newSmallNode(t)
	s.Limits().Stall = time.Second
	conn := s.connect(t, true)

	body, never := io.Pipe()
	defer never.Close()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.url+"/read", body)
	require.NoError(t, err)
	r.Header.Set(rucio.HeaderToken, "as-ann")

	response, err := conn.RoundTrip(r)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusServiceUnavailable, response.StatusCode)
	require.NotEmpty(t, response.Header.Get("Retry-After"))
	require.NotNil(t, s.post(conn, "/ping", nil, 0), "the connection stays open")
}

func TestOnlyOneOfManyConnectionsWithStreamsEndsForItsBuffers(t *testing.T) {
	s := newSmallNode(t)
	s.heap, s.Gate.Connections = heapgate.New(heapgate.Config{Heap: sizedHeap(1 << 40)}), 8
	large := []byte(`{"a": "` + strings.Repeat("x", 9000) + `"}`)

	conn := s.connect(t, true)
	for range 3 {
		require.NotNil(t, s.post(conn, "/read", large, 0))
	}

	for range 2 {
		require.NotNil(t, s.post(s.connect(t, true), "/ping", nil, 0))
	}
	require.NotNil(t, s.post(conn, "/read", large, 0))
	require.Eventually(t, func() bool { return conn.Err() != nil }, time.Minute, time.Millisecond)
}
