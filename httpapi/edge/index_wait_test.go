package edge

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Requests that wait hold a place of their account, and those whose account is not known yet one of
// their source.
func TestPlacesToWait(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits.Wait = time.Hour })
	wait := func(req *Request) {
		if err := req.WaitApplied(1000); err != nil {
			req.Fail(err)
			return
		}
		req.WriteEmpty()
	}
	ts.route(Get("/x", wait), Get("/public", wait).Public())
	ts.Gate.Waits.Share, ts.Gate.AnonymousWaits.Share = 1, 1
	done := make(chan apitest.Answer, 2)
	waits := func(pool *limits.Pool) {
		require.Eventually(t, func() bool { return pool.Used() == 1 }, 20*time.Second, time.Millisecond)
	}
	go func() { done <- ts.Do("GET", "/x", "", apitest.As("joe")) }()
	waits(&ts.Gate.Waits)
	refused := ts.Do("GET", "/x", "", apitest.As("joe")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Regexp(t, `the limit is \d+, half of --max-connections`, refused.Body.String())

	go func() { done <- ts.Do("GET", "/public", "") }()
	waits(&ts.Gate.AnonymousWaits)
	ts.Do("GET", "/x", "", apitest.Header(rucio.HeaderToken, "unknown")).Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/public", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.EqualValues(t, 3, apitest.CounterValue(t, ts.registry, "dapple_http_limit_refusals_total", "limit", "waits"))

	ts.Store.Advance(1000)
	for range cap(done) {
		(<-done).Want(t, 200, "")
	}
	ts.Do("GET", "/x", "", apitest.As("joe")).Want(t, 200, "")
	require.Zero(t, ts.Gate.Waits.Used())
}

func TestWriteStopsWaitingAtANodeThatCannotCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil)
		wait := func(req *Request) {
			req.committed = req.Query("committed") != ""
			req.Fail(req.WaitApplied(1000))
		}
		ts.route(Get("/x", wait), Post("/x", wait))
		time.AfterFunc(time.Second, func() { ts.KeepingUp.SetFailing(true) })
		for _, c := range []struct {
			method, path string
			status       int
			took         time.Duration
		}{{"POST", "/x", 503, time.Second}, {"POST", "/x", 503, 0}, {"POST", "/x?committed=1", 504, 0}, {"GET", "/x", 503, ts.Limits().Wait}} {
			began := time.Now()
			got := ts.Do(c.method, c.path, "")
			require.Equal(t, c.status, got.Code, c)
			require.Equal(t, c.took, time.Since(began), c)
			require.Equal(t, "close", got.Header().Get("Connection"), c)
		}
	})
}
