package edge

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// writeServer decodes the body of POST /w for clients with a token.
func writeServer(t *testing.T, limits Limits) *routeServer {
	t.Helper()
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits = limits })
	ts.route(Post("/w", func(req *Request) {
		if _, ok := req.DecodeObject(); ok {
			req.WriteEmpty()
		}
	}))
	return ts
}

const postAsJoe = "POST /w HTTP/1.1\r\nHost: x\r\n" + rucio.HeaderToken + ": as-joe\r\n"

// Bodies that one account announces and sends by half leave memory for the bodies of others.
func TestOneClientCannotUseAllBodyMemory(t *testing.T) {
	const size = 2 << 20
	ts := writeServer(t, Limits{Body: size, BodiesInFlight: 4 * size, Stall: time.Hour, BodyTime: time.Hour})
	url := ts.Start()
	answers := make(chan int, 6)
	held := func() int64 { return ts.Gate.BodyShares.Held("account joe") }
	for i := range cap(answers) {
		if i == 2 { // two bodies are all that one client may hold
			require.Eventually(t, func() bool { return held() == 2*(size-firstBuffer) }, time.Minute, time.Millisecond)
		}
		conn := apitest.RawRequest(t, url, fmt.Sprintf(postAsJoe+"Content-Length: %d\r\n\r\n", size))
		_, err := io.WriteString(conn, `{"a":"`+strings.Repeat("x", size*33/64))
		require.NoError(t, err)
		go func() {
			if answer, err := http.ReadResponse(bufio.NewReader(conn), nil); err == nil {
				answer.Body.Close()
				answers <- answer.StatusCode
			}
		}()
	}
	for range cap(answers) - 2 {
		require.Equal(t, 503, <-answers)
	}
	large := `{"a":"` + strings.Repeat("x", size/2) + `"}`
	ts.Do("POST", "/w", large, apitest.As("root")).Want(t, 200, "")
	ts.Do("POST", "/w", large, apitest.As("joe")).Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("POST", "/w", `{}`, apitest.As("joe")).Want(t, 200, "")
	require.Eventually(t, func() bool { return ts.Gate.PendingBytes.Load() == ts.Gate.Bodies.Used() }, time.Minute, time.Millisecond,
		"refused bodies are not pending, and no others are forgotten")
	require.EqualValues(t, cap(answers)-1, apitest.CounterValue(t, ts.registry, "dapple_http_limit_refusals_total", "limit", "bodies_share"))
}

// The memory charged for a body is close to the bytes received, and far from the announced length.
func TestBodyIsChargedAsItGrows(t *testing.T) {
	const size = 64 << 20
	ts := writeServer(t, Limits{Stall: time.Hour, BodyTime: time.Hour})
	come := size * 33 / 64
	var charged int64
	ts.Do("POST", "/w", "", func(r *http.Request) {
		r.ContentLength = size
		r.Body = io.NopCloser(io.MultiReader(strings.NewReader(strings.Repeat(" ", come)), readFunc(func([]byte) (int, error) {
			charged = ts.Gate.Bodies.Used()
			return 0, io.ErrUnexpectedEOF
		})))
	})
	require.GreaterOrEqual(t, charged, int64(come))
	require.Less(t, charged, int64(come)*3/2)
	require.Zero(t, ts.Gate.Bodies.Used())
	require.Zero(t, ts.Gate.BodyShares.Used())
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// A body that comes by drops is cut off, by the least rate or by the time for all of it.
func TestSlowBodyIsCutOff(t *testing.T) {
	for name, limits := range map[string]Limits{
		"rate":  {Stall: 2 * time.Second, BodyTime: time.Hour},
		"whole": {Stall: time.Hour, BodyTime: 300 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ts := writeServer(t, limits)
			conn := apitest.RawRequest(t, ts.Start(), postAsJoe+"Content-Length: 1000000\r\n\r\n{")
			done := make(chan struct{})
			dripping := make(chan struct{})
			go func() {
				defer close(dripping)
				tick := time.NewTicker(20 * time.Millisecond)
				defer tick.Stop()
				for {
					select {
					case <-done:
						return
					case <-tick.C:
						if _, err := io.WriteString(conn, " "); err != nil {
							return
						}
					}
				}
			}()
			answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
			close(done)
			<-dripping
			require.NoError(t, err)
			answer.Body.Close()
			require.Equal(t, 503, answer.StatusCode)
			require.True(t, answer.Close)
			require.EqualValues(t, 1, apitest.CounterValue(t, ts.registry, "dapple_http_limit_refusals_total", "limit", "slow_body"))
		})
	}
}

// deadlineWatcher calls ended when a request stops reading its body.
type deadlineWatcher struct {
	http.ResponseWriter
	ended func()
}

func (w deadlineWatcher) SetReadDeadline(at time.Time) error {
	if at.IsZero() {
		w.ended()
	}
	return nil
}

// If a refused body kept its memory for a moment, its competitor could be refused too, and none would be admitted.
func TestRefusedBodyHoldsNoMemory(t *testing.T) {
	const largest, competitor = 256 << 10, 400 << 10
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits = Limits{Body: largest, BodiesInFlight: 2 * largest} })
	ts.route(Post("/w", func(req *Request) { req.DecodeObject() }))
	_, err := ts.Gate.Bodies.TryTake("", competitor)
	require.NoError(t, err)
	r, response := httptest.NewRequest(http.MethodPost, "/w", strings.NewReader(strings.Repeat(" ", largest))), httptest.NewRecorder()
	apitest.As("root")(r)
	var used int64
	ts.Handler().ServeHTTP(deadlineWatcher{response, func() { used = ts.Gate.Bodies.Used() }}, r)
	require.Equal(t, http.StatusServiceUnavailable, response.Code)
	require.EqualValues(t, competitor, used)
}
