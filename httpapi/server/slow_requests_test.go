package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const slowLine = `level=WARN msg="slow request"`

// work is a handler that takes as long as the header Takes says, and fails with the header Fails.
func work(req *edge.Request) {
	takes, _ := time.ParseDuration(req.GetHeader("Takes"))
	time.Sleep(takes)
	switch req.GetHeader("Fails") {
	case "node":
		req.Fail(command.Errorf(command.CodeNotReady, "no leader"))
	case "client":
		req.Fail(command.Errorf(command.CodeInvalidValue, "wrong"))
	default:
		req.WriteEmpty()
	}
}

func takes(d string) apitest.Option { return apitest.Header("Takes", d) }

func TestSlowRequestLeavesAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil)
		ts.route(edge.Get("/things/:name", work))

		ts.Do("GET", "/things/a", "", takes("1s"))
		require.NotContains(t, ts.Logs.String(), slowLine)

		ts.Do("GET", "/things/a", "", takes("1500ms"), apitest.As("joe"), apitest.Header("X-Request-Id", "mine"))
		require.Contains(t, ts.Logs.String(),
			slowLine+" method=GET route=/things/:name account=joe address=192.0.2.1 request=mine status=200 took=1.5s client_wait=0s")
	})
}

func TestSlowRequestsAreLimitedAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil, func(c *edge.Config) { c.Limits.SlowRequest = time.Millisecond })
		ts.route(edge.Get("/r", work))

		for range 250 {
			ts.Do("GET", "/r", "", takes("2ms"))
		}
		time.Sleep(10 * time.Second)
		require.Equal(t, 10, strings.Count(ts.Logs.String(), slowLine))
		require.Contains(t, ts.Logs.String(), " omitted=240\n", "the count needs no further request")

		for range 13 {
			ts.Do("GET", "/r", "", takes("2ms"))
		}
		require.NoError(t, ts.Shutdown(t.Context()))
		require.Equal(t, 20, strings.Count(ts.Logs.String(), slowLine))
		require.Contains(t, ts.Logs.String(), " omitted=3\n")
	})
}

// slowClient takes two seconds for each read of the request's body, and for each large write of the response.
type slowClient struct {
	*httptest.ResponseRecorder
	body io.Reader
}

func (c slowClient) Read(b []byte) (int, error) {
	time.Sleep(2 * time.Second)
	return c.body.Read(b)
}

func (c slowClient) Write(b []byte) (int, error) {
	if len(b) > 4096 {
		time.Sleep(2 * time.Second)
	}
	return len(b), nil
}

func TestWaitingForTheClientIsNotSlow(t *testing.T) {
	long := make([]byte, 100_000)
	for name, serve := range map[string]func(*edge.Request){
		"upload":   func(req *edge.Request) { _, _ = req.ReadBody() },
		"response": func(req *edge.Request) { req.Write(http.StatusOK, edge.TypeBytes, long) },
		"stream": func(req *edge.Request) {
			st := req.Stream(edge.TypeBytes)
			st.Finish(st.Put(append(st.Open(), long...)))
		},
	} {
		for _, nodeTime := range []time.Duration{900 * time.Millisecond, 1100 * time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				ts := newRouteServer(t, nil)
				ts.route(edge.Post("/r", func(req *edge.Request) {
					time.Sleep(nodeTime)
					serve(req)
				}).Public())
				client, began := slowClient{httptest.NewRecorder(), strings.NewReader("{}")}, time.Now()

				ts.Handler().ServeHTTP(client, httptest.NewRequest(http.MethodPost, "/r", client))

				require.Greater(t, time.Since(began), 2*time.Second, name)
				require.Equal(t, nodeTime > time.Second, strings.Contains(ts.Logs.String(), slowLine), name)
				require.InDelta(t, nodeTime.Seconds(), ts.RecentLoad()[0].Time.Seconds(), 1e-6, name)
				require.InDelta(t, nodeTime.Seconds(), sumOfLatencies(t, ts.Registry()), 1e-6, name)
			})
		}
	}
}

func sumOfLatencies(t *testing.T, registry prometheus.Gatherer) (seconds float64) {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)

	for _, family := range families {
		if family.GetName() != "dapple_http_ok_duration_seconds" {
			continue
		}
		for _, series := range family.GetMetric() {
			seconds += series.GetHistogram().GetSampleSum()
		}
	}

	return seconds
}

func TestDumpIsSlowOnlyIfItIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil)
		ts.route(edge.Get("/dumps/files", work))

		ts.Do("GET", "/dumps/files", "", takes("20s"))
		require.NotContains(t, ts.Logs.String(), slowLine)
		require.Equal(t, 20*time.Second, ts.RecentLoad()[0].Time, "a dump is load")

		ts.Do("GET", "/dumps/files", "", takes("5s"), apitest.Header("Fails", "node"))
		require.Contains(t, ts.Logs.String(), slowLine)
	})
}

func TestLoadCountsOutcomesWithoutProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil)
		ts.route(edge.Get("/r", work), edge.Get("/readyz", work).Public(), edge.Get("/panic", func(*edge.Request) { panic("bug") }))

		for _, fails := range []string{"", "", "", "node", "client", "client"} {
			ts.Do("GET", "/r", "", apitest.As("joe"), takes("100ms"), apitest.Header("Fails", fails))
		}
		ts.Do("GET", "/readyz", "", takes("2s"))
		ts.Do("GET", "/panic", "", apitest.As("joe"))
		ts.Do("BREW", "/nothing/here", "")

		loads := ts.RecentLoad()
		for i := range loads {
			require.Positive(t, loads[i].Bytes, "each has sent an error")
			loads[i].Bytes = 0
		}
		require.Equal(t, []diagnosis.Load{
			{
				Source: diagnosis.Source{Account: "joe", Method: "GET", Route: "/r"},
				Counts: diagnosis.Counts{Requests: 6, Failed: 1, ClientErrors: 2, Time: 600 * time.Millisecond},
			},
			{Source: diagnosis.Source{Method: "other", Route: "unmatched"}, Counts: diagnosis.Counts{Requests: 1, ClientErrors: 1}},
			{Source: diagnosis.Source{Account: "joe", Method: "GET", Route: "/panic"}, Counts: diagnosis.Counts{Requests: 1, Failed: 1}},
		}, loads)
		require.NotContains(t, ts.Logs.String(), slowLine)
	})
}
