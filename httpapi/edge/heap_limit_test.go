package edge

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	hoardLimit = 256 << 20
	// hoardPerRecord is what a hoarder keeps of each record, eight times more than it reads.
	hoardPerRecord = 1 << 10
	listLines      = 200_000
)

// hoardServer is a server with the smallest memory limit, on the real heap of the test's process.
type hoardServer struct {
	*routeServer
	t   *testing.T
	url string
	// hoarded is the memory that all hoarders hold, which only the test knows.
	hoarded, peak atomic.Int64
}

func newHoardServer(t *testing.T) *hoardServer {
	t.Helper()
	testrun.Slow(t)
	runtime.GC()
	was := debug.SetMemoryLimit(heapgate.HeapLimit(hoardLimit, hoardLimit/4)) // as dapple serve does
	percent := debug.SetGCPercent(100)
	t.Cleanup(func() {
		debug.SetMemoryLimit(was)
		debug.SetGCPercent(percent)
	})
	s := &hoardServer{t: t, routeServer: newRouteServer(t, nil, func(c *Config) {
		c.MemoryLimit, c.Limits.Query, c.Limits.Stall, c.Limits.Refusal = hoardLimit, time.Hour, time.Hour, time.Hour
	})}
	s.reader = manyReader{s.reader}
	s.route(
		Get("/hoard", func(req *Request) { req.StreamLines(s.hoard(req)) }).Long(),
		Get("/list", func(req *Request) { req.StreamLines(listOf(listLines)) }).Long(),
		Get("/small", func(req *Request) { req.StreamLines(listOf(10)) }),
		Post("/write", func(req *Request) { req.WriteCreated() }),
	)
	s.url = s.Start()
	return s
}

func listOf(lines int) func(state.View, *Stream) error {
	return func(v state.View, st *Stream) error {
		for range lines {
			if _, _, err := v.Get(nil); err != nil {
				return err
			}
			if err := st.Line(append(st.Open(), "{}"...)); err != nil {
				return err
			}
		}
		return nil
	}
}

// hoard keeps the MiB of the parameter keep, and counts nothing. With the parameter begin, it first sends a part of its
// response. With flood, it then sends more than any socket holds. It hides every error, as a careless query might.
func (s *hoardServer) hoard(req *Request) func(state.View, *Stream) error {
	return func(v state.View, st *Stream) error {
		var mib int
		_, _ = fmt.Sscan(req.Query("keep"), &mib)
		if req.Query("begin") != "" {
			_ = st.Line(append(st.Open(), make([]byte, streamBuffer)...))
		}
		var kept [][]byte
		defer func() { s.hoarded.Add(-int64(len(kept)) * hoardPerRecord) }()
		for len(kept) < mib<<20/hoardPerRecord {
			if _, _, err := v.Get(nil); err != nil {
				return nil
			}
			kept = append(kept, make([]byte, hoardPerRecord))
			all := s.hoarded.Add(hoardPerRecord)
			if s.peak.Store(max(s.peak.Load(), all)); all > hoardLimit {
				s.t.Error("the kernel would have killed the node")
				return nil
			}
		}
		for i := 0; req.Query("flood") != "" && i < 1<<20; i++ {
			if st.Line(append(st.Open(), kept[0]...)) != nil {
				return nil
			}
		}
		return nil
	}
}

// send returns the status and the body of a response, and an error if it was cut.
func (s *hoardServer) send(account, method, target string) (int, string, error) {
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.url+target, nil)
	require.NoError(s.t, err)
	r.Header.Set(rucio.HeaderToken, "as-"+account)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), err
}

func (s *hoardServer) requireOthersSucceed() {
	for _, account := range []string{"ann", "bob"} {
		status, _, _ := s.send(account, "GET", "/small")
		require.Equal(s.t, 200, status)
		status, _, _ = s.send(account, "POST", "/write")
		require.Equal(s.t, 201, status)
	}
	status, body, err := s.send("bob", "GET", "/list")
	require.NoError(s.t, err)
	require.Equal(s.t, 200, status, "%.200s", body)
	require.Equal(s.t, listLines, strings.Count(body, "\n"))
}

func (s *hoardServer) hasEnded(outcome string) bool {
	return regexp.MustCompile(`route="GET /hoard" account=ann .*outcome=` + outcome).MatchString(s.Logs.String())
}

// serveOthersUntil checks the other requests until a hoarder has ended with an outcome, and once more afterwards.
func (s *hoardServer) serveOthersUntil(outcome string, beforeEach func()) {
	for end := time.Now().Add(3 * time.Minute); !s.hasEnded(outcome) && !s.t.Failed(); s.requireOthersSucceed() {
		require.True(s.t, time.Now().Before(end), "no hoarder was %s:\n%s", outcome, s.Logs.String())
		beforeEach()
	}
	s.requireOthersSucceed()
}

func TestHoardersKillNoNode(t *testing.T) {
	s := newHoardServer(t)
	var hoarders sync.WaitGroup
	t.Cleanup(hoarders.Wait) // the end of the test's context ends them
	for range 32 {
		hoarders.Go(func() {
			status, _, _ := s.send("ann", "GET", "/hoard?keep=1000")
			assert.NotEqual(t, 200, status)
		})
	}
	s.serveOthersUntil("refused", func() {})
	t.Logf("the hoarders held up to %d MiB", s.peak.Load()>>20)
}

func TestHoardersWithSlowClientsStopNoOtherAccount(t *testing.T) {
	s := newHoardServer(t)
	addHoarder := func() {
		apitest.RawRequest(t, s.url, "GET /hoard?keep=20&flood=1 HTTP/1.1\r\nHost: x\r\nX-Rucio-Auth-Token: as-ann\r\n\r\n")
	}
	for range 32 {
		addHoarder()
	}
	s.serveOthersUntil("cut", addHoarder) // those that remain after the first refusals may fit
	require.NotContains(t, s.Logs.String(), `lack of memory" route="GET /list"`)
	t.Logf("the hoarders held up to %d MiB", s.peak.Load()>>20)
}

func TestLoneHoarder(t *testing.T) {
	s := newHoardServer(t)
	status, body, _ := s.send("ann", "GET", "/hoard?keep=96")
	require.Equal(t, 200, status, "3/8 of the limit has always been served: %s", body)
	status, body, _ = s.send("ann", "GET", "/hoard?keep=1000")
	require.Equal(t, 413, status)
	require.Contains(t, body, "memory limit")
	status, _, err := s.send("ann", "GET", "/hoard?keep=1000&begin=1")
	require.Equal(t, 200, status)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}

// fullHeap is beyond every limit.
type fullHeap struct{}

func (fullHeap) Live() int64      { return 1 << 40 }
func (fullHeap) Allocated() int64 { return 1 << 40 }
func (fullHeap) Collect()         {}

func TestFullHeapStopsOnlyLongReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) { c.Heap = heapgate.New(heapgate.Config{Heap: fullHeap{}, Logger: c.Logger}) })
		s.reader = manyReader{s.reader}
		long := func(req *Request) { req.StreamLines(listOf(10_000)) }
		s.route(
			Get("/small", func(req *Request) { req.StreamLines(listOf(1000)) }).Long(),
			Get("/list", long),
			Post("/lease", long),
			Post("/sample", long),
			Post("/written", func(req *Request) {
				req.setSession(1)
				long(req)
			}),
		)
		began := time.Now()
		s.Do("GET", "/small", "", apitest.As("ann")).Want(t, 200, "")
		s.Do("POST", "/lease", "", apitest.As("ann")).Want(t, 200, "")
		s.Do("POST", "/written", "", apitest.As("ann")).Want(t, 200, "")
		require.Zero(t, time.Since(began))
		s.Do("POST", "/sample", "", apitest.As("ann")).Want(t, 503, "ResourceTemporaryUnavailable")
		got := s.Do("GET", "/list", "", apitest.As("ann")).Want(t, 503, "ResourceTemporaryUnavailable")
		require.NotEmpty(t, got.Header().Get("Retry-After"))
	})
}

// The list sends its first 64 KiB long before it has read a step's worth of records.
func TestFullHeapRefusesAListBeforeItBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) { c.Heap = heapgate.New(heapgate.Config{Heap: fullHeap{}, Logger: c.Logger}) })
		s.route(Get("/list", func(req *Request) {
			req.StreamLines(func(_ state.View, st *Stream) error { return st.Line(append(st.Open(), make([]byte, streamBuffer)...)) })
		}))
		s.Do("GET", "/list", "", apitest.As("ann")).Want(t, 503, "ResourceTemporaryUnavailable")
	})
}

// brokenConnection fails each write of a response's body.
type brokenConnection struct {
	*httptest.ResponseRecorder
	err error
}

func (c brokenConnection) Write([]byte) (int, error) { return 0, c.err }

func TestUnsentResponseAtTheGateIsNotASuccess(t *testing.T) {
	for cause, want := range map[error]RequestOutcome{os.ErrDeadlineExceeded: OutcomeClientError, io.ErrClosedPipe: OutcomeClientLeft} {
		var got RequestOutcome
		ts := newRouteServer(t, nil)
		ts.route(Get("/large", func(req *Request) {
			v, _ := req.View()
			defer v.Close()
			v.passGate()

			req.Write(http.StatusOK, TypeBytes, make([]byte, 1<<20))
			got = req.Outcome()
		}))

		request := httptest.NewRequest(http.MethodGet, "/large", nil)
		request.Header.Set(rucio.HeaderToken, "as-root")
		ts.Handler().ServeHTTP(brokenConnection{httptest.NewRecorder(), cause}, request)

		assert.Equal(t, want, got, cause)
	}
}
