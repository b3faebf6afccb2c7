package edge

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// emptyHeap hides the memory of the test's process from the gate.
type emptyHeap struct{}

func (emptyHeap) Live() int64      { return 0 }
func (emptyHeap) Allocated() int64 { return 0 }
func (emptyHeap) Collect()         {}

func TestResponsesBeyondTheCompressorsAreUncompressed(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) {
		c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: emptyHeap{}})
	})
	ts.reader = manyReader{ts.reader}
	text, end := strings.Repeat("x", streamBuffer), make(chan struct{})
	sendAndWait := func(st *Stream) error {
		err := st.Put(append(st.Open(), text...))
		select {
		case <-end:
		case <-t.Context().Done():
		}
		return err
	}
	ts.route(
		Get("/feed", func(req *Request) {
			st := req.Stream(TypeLines)
			st.Finish(sendAndWait(st))
		}).Public(),
		Get("/list", func(req *Request) {
			req.StreamLines(func(_ state.View, st *Stream) error { return sendAndWait(st) })
		}).Public(),
		Get("/page", func(req *Request) { req.WriteText(http.StatusOK, text) }).Public(),
	)
	url := ts.Start()

	var open []*http.Response
	countCompressed := func(path, accept string, requests int) (compressed int) {
		for range requests {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+path, nil)
			require.NoError(t, err)
			request.Header.Set("Accept-Encoding", accept)
			response, err := http.DefaultTransport.RoundTrip(request)
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, response.StatusCode)
			require.Contains(t, response.Header.Values("Vary"), "Accept-Encoding")
			if response.Header.Get("Content-Encoding") != "" {
				compressed++
			}
			open = append(open, response)
		}
		return compressed
	}
	uncompressed := func() float64 {
		families, err := ts.registry.Gather()
		require.NoError(t, err)
		for _, family := range families {
			if family.GetName() == "dapple_http_uncompressed_responses_total" {
				return family.GetMetric()[0].GetCounter().GetValue()
			}
		}
		return -1
	}

	require.Zero(t, uncompressed())
	require.Equal(t, 20, countCompressed("/page", "gzip", 20))
	require.Equal(t, 4, countCompressed("/feed", "zstd", 6), "feeds get half of the compressors")
	require.Equal(t, 4, countCompressed("/list", "gzip", 6))
	require.Zero(t, countCompressed("/page", "gzip, identity;q=0", 1))
	require.Zero(t, countCompressed("/list", "identity", 1))
	require.EqualValues(t, 2+2+1, uncompressed())

	close(end)
	for _, response := range open {
		body, err := io.ReadAll(decoded(t, response.Header.Get("Content-Encoding"), response.Body))
		require.NoError(t, err)
		require.True(t, text == string(body))
		require.NoError(t, response.Body.Close())
	}
	require.Equal(t, 1, countCompressed("/feed", "zstd", 1), "the compressors are free again")
	require.NoError(t, open[len(open)-1].Body.Close())
}

// A response that its client has left returns its compressor too.
func TestBrokenStreamsReturnTheirCompressors(t *testing.T) {
	ts, released := streamServer(t, 20_000_000, nil, Limits{Stall: time.Minute})
	conn := apitest.RawRequest(t, ts.Start(), "GET /x HTTP/1.1\r\nHost: x\r\nAccept-Encoding: gzip\r\n\r\n")
	_, err := io.ReadFull(conn, make([]byte, 1000))
	require.NoError(t, err)
	require.EqualValues(t, 1, ts.Gate.Compressors.Used())

	require.NoError(t, conn.Close())
	<-released
	require.Zero(t, ts.Gate.Compressors.Used())
}

func TestPanickingStreamReturnsItsCompressor(t *testing.T) {
	ts := newRouteServer(t, nil)
	ts.route(Get("/list", func(req *Request) {
		req.StreamLines(func(_ state.View, st *Stream) error {
			require.NoError(t, st.Put(append(st.Open(), make([]byte, streamBuffer)...)))
			require.EqualValues(t, 1, ts.Gate.Compressors.Used())
			panic("a fault in the query")
		})
	}).Public())

	request := httptest.NewRequest(http.MethodGet, "/list", nil)
	request.Header.Set("Accept-Encoding", "gzip")
	require.PanicsWithValue(t, "a fault in the query", func() { ts.Handler().ServeHTTP(httptest.NewRecorder(), request) })
	require.Zero(t, ts.Gate.Compressors.Used())
}
