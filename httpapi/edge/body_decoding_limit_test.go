package edge

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// holdingServer decodes bodies, and keeps each until the test sends to release. The route /stream has begun its
// response by then.
type holdingServer struct {
	*routeServer
	decoded, release chan struct{}
	statuses         chan int
	requests         sync.WaitGroup
}

func newHoldingServer(t *testing.T, limits Limits) *holdingServer {
	ts := &holdingServer{
		routeServer: newRouteServer(t, nil, func(c *Config) { c.Limits = limits }),
		decoded:     make(chan struct{}, 100), release: make(chan struct{}), statuses: make(chan int, 100),
	}
	hold := func(req *Request) {
		if _, ok := req.DecodeObject(); !ok {
			return
		}
		if req.Route.Path == "/stream" {
			defer req.Stream(TypeLines).Finish(nil)
		}
		ts.decoded <- struct{}{}
		<-ts.release
	}
	ts.route(Post("/w", hold), Post("/stream", hold).Reading())
	return ts
}

// send sends a body with a number of values, and returns when its request has ended or waits.
func (ts *holdingServer) send(account, path string, values int) {
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(`{"a":[`+strings.Repeat("1,", values)+`1]}`))
	apitest.As(account)(r)
	ts.requests.Go(func() {
		w := httptest.NewRecorder()
		ts.Handler().ServeHTTP(w, r)
		ts.statuses <- w.Code
	})
	synctest.Wait()
}

// finish lets all requests end, and counts their statuses. No memory may remain charged.
func (ts *holdingServer) finish(t *testing.T) map[int]int {
	close(ts.release)
	ts.requests.Wait()
	close(ts.statuses)
	counts := map[int]int{}
	for status := range ts.statuses {
		counts[status]++
	}
	require.Zero(t, ts.Gate.Bodies.Used())
	require.Zero(t, ts.Gate.Decoded.Used())
	require.Zero(t, ts.Gate.PendingBytes.Load())
	return counts
}

// With these limits, an account decodes up to 4 MiB at once. A body of 10,000 values counts for 1.6 MB.
var smallBudget = Limits{Body: 8 << 20, BodiesInFlight: 16 << 20}

func TestDenseBodiesOfAnAccountWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newHoldingServer(t, smallBudget)
		for range 30 {
			ts.send("root", "/w", 10_000)
		}
		require.Len(t, ts.decoded, 2)
		ts.send("root", "/w", 10)
		ts.send("joe", "/w", 10_000)
		require.Len(t, ts.decoded, 4, "neither a small body nor another account waits")
		require.Equal(t, map[int]int{200: 32}, ts.finish(t))
	})
}

func TestDenseBodiesOfManyAccountsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newHoldingServer(t, smallBudget)
		for _, account := range strings.Split("abcdefghijkl", "") {
			ts.send(account, "/w", 10_000)
		}
		require.Equal(t, map[int]int{200: 10, 503: 2}, ts.finish(t))
	})
}

func TestBodyThatExceedsTheBudgetIsDecodedAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newHoldingServer(t, smallBudget)
		for range 3 {
			ts.send("root", "/w", 120_000)
		}
		require.Len(t, ts.decoded, 1)
		ts.send("joe", "/w", 10_000)
		require.Len(t, ts.decoded, 2)
		ts.send("ann", "/w", 120_000)
		require.Equal(t, map[int]int{200: 4, 503: 1}, ts.finish(t))
	})
}

// A program may write while it reads a long response.
func TestStreamHoldsNoMemoryForDecoding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newHoldingServer(t, smallBudget)
		ts.send("root", "/stream", 100_000)
		ts.send("root", "/w", 100_000)
		require.Len(t, ts.decoded, 2)
		require.Equal(t, map[int]int{200: 2}, ts.finish(t))
	})
}

func TestCompressedBodyIsNamed(t *testing.T) {
	ts := writeServer(t, Limits{})
	gzipped := func(r *http.Request) { r.Header.Set("Content-Encoding", "gzip") }
	refused := ts.Do("POST", "/w", "\x1f\x8b\x08\x00", gzipped, apitest.As("joe"))
	require.Equal(t, 400, refused.Code)
	require.Contains(t, refused.Body.String(), "Content-Encoding 'gzip', which this server does not decode: send it uncompressed")
	ts.Do("POST", "/w", "{}", gzipped, apitest.As("joe")).Want(t, 200, "")
}
