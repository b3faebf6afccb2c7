package server

import (
	"bufio"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

func TestLongRequestLineEndsItsConnection(t *testing.T) {
	for _, netHTTP := range []bool{false, true} {
		s := newConnectionServer(t, func(c *edge.Config) { c.NetHTTP = netHTTP })
		for length, mustClose := range map[int]bool{8000: false, 9000: true, 60_000: true} {
			conn := dialFrom(t, "127.0.0.1", s.address)
			_, err := io.WriteString(conn, "GET /ping?"+strings.Repeat("x", length)+" HTTP/1.1\r\nHost: x\r\n\r\n")
			require.NoError(t, err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			require.Equal(t, http.StatusOK, response.StatusCode)
			require.Equal(t, mustClose, response.Close, length)

			if mustClose {
				awaitClosed(t, conn)
			} else {
				require.Equal(t, http.StatusOK, ask(t, conn, ping))
			}
		}
	}
}

// sizedHeap is a heap of a fixed size.
type sizedHeap int64

func (h sizedHeap) Live() int64      { return int64(h) }
func (h sizedHeap) Allocated() int64 { return int64(h) }
func (sizedHeap) Collect()           {}

func TestLargeRequestEndsItsTLSConnectionWhileMemoryIsShort(t *testing.T) {
	const ample, short = 0, 1 << 40
	large := strings.Repeat("x", 9000)
	for name, c := range map[string]struct {
		heap                 sizedHeap
		scheme, header, body string
		mustClose            bool
	}{
		"a long header":   {heap: short, scheme: "https", header: large, mustClose: true},
		"a large body":    {heap: short, scheme: "https", body: large, mustClose: true},
		"a small request": {heap: short, scheme: "https", header: "x", body: "x"},
		"without TLS":     {heap: short, scheme: "http", header: large},
		"ample memory":    {heap: ample, scheme: "https", header: large},
	} {
		s := newRouteServer(t, nil, func(config *edge.Config) { config.Heap = heapgate.New(heapgate.Config{Heap: c.heap}) })
		s.route(edge.Post("/ping", (*edge.Request).WriteEmpty).Public())
		s.Handle("/ui/", http.NotFoundHandler())

		for _, path := range []string{"/ping", "/ui", "/ui/page"} {
			request := httptest.NewRequest(http.MethodPost, c.scheme+"://x"+path, strings.NewReader(c.body))
			request.Header.Set("X-Padding", c.header)
			response := httptest.NewRecorder()
			s.http.Handler.ServeHTTP(response, request)
			require.Equal(t, c.mustClose, response.Header().Get("Connection") == "close", "%s at %s", name, path)
		}
	}
}
