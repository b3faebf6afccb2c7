package server

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/testkit/apitest"
)

const indexTimeout = 5 * time.Second

func defaultOf(level consistencyLevel) func(*edge.Config) {
	return func(c *edge.Config) { c.DefaultConsistency = string(level) }
}

// behindLeader runs a test in virtual time, with a node that has applied index 7 while the leader has committed 9.
func behindLeader(t *testing.T, test func(*testing.T, *routeServer), configure ...func(*edge.Config)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil, configure...)
		defer ts.fresh.stop()
		empty := (*edge.Request).WriteEmpty
		ts.route(edge.Get("/r", empty), edge.Get("/cluster/status", empty), edge.Get("/cluster/backup", empty),
			edge.Get("/auth/validate", empty), edge.Get("/auth/userpass", empty).Public())
		ts.Store.Advance(7)
		ts.Freshness.Index = 9
		test(t, ts)
	})
}

// wantRead checks that a GET succeeds after the given time, at the given level.
func (ts *routeServer) wantRead(t *testing.T, path string, level consistencyLevel, after time.Duration, options ...apitest.Option) {
	t.Helper()
	began := time.Now()
	got := ts.Do("GET", path, "", options...).Want(t, 200, "")
	require.Equal(t, string(level), got.Header().Get(headerLevel))
	require.Equal(t, after, time.Since(began))
}

func (ts *routeServer) advanceInASecond(index uint64) {
	time.AfterFunc(time.Second, func() { ts.Store.Advance(index) })
}

func TestDefaultReadWaitsForTheLeadersIndex(t *testing.T) {
	for _, options := range [][]apitest.Option{nil, {apitest.Header("Cookie", ourCookie+"3")}, {apitest.Header(headerMinIndex, "3")}} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			ts.wantRead(t, "/r?consistency=session", levelSession, 0, options...)
			ts.wantRead(t, "/r?consistency=local", levelLocal, 0, options...)
			ts.advanceInASecond(9)
			ts.wantRead(t, "/r", levelLinearizable, time.Second, options...)
			ts.Do("GET", "/r", "", apitest.Header(headerMinIndex, "10")).Want(t, 503, "ResourceTemporaryUnavailable")
			ts.wantRead(t, "/r", levelLinearizable, 0) // a client's own index does not make the node count as lagging
		})
	}
}

func TestReadsFallBackUntilTheNodeHasCaughtUp(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		for _, index := range []uint64{9, 12} {
			ts.Freshness.Index = index
			ts.wantRead(t, "/r", levelLocal, indexTimeout)
			time.Sleep(time.Minute)
			ts.wantRead(t, "/r", levelLocal, 0)
			ts.wantRead(t, "/r", levelSession, 0, apitest.Header("Cookie", ourCookie+"7"))
			ts.Do("GET", "/r", "", apitest.Header("Cookie", ourCookie+"12")).Want(t, 503, "ResourceTemporaryUnavailable")
			ts.Store.Advance(index)
			time.Sleep(2 * recoveryPause)
			ts.wantRead(t, "/r", levelLinearizable, 0)
		}
	})
}

func TestImpatientClientGetsAFallback(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		ts.Do("GET", "/r", "", func(r *http.Request) { *r = *r.WithContext(ctx) })
		ts.wantRead(t, "/r", levelLocal, 0)
	})
}

func TestReadFallsBackWithoutASlot(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		first := make(chan apitest.Answer)
		go func() { first <- ts.Do("GET", "/r", "") }()
		synctest.Wait()
		ts.wantRead(t, "/r", levelLocal, 0)
		ts.advanceInASecond(9)
		ts.wantRead(t, "/r", levelLinearizable, time.Second, apitest.Header("Cookie", ourCookie+"8"))
		require.Equal(t, "linearizable", (<-first).Header().Get(headerLevel))
	}, func(c *edge.Config) { c.Limits.Connections = 2 })
}

func TestReadFallsBackAtShutdown(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		time.AfterFunc(time.Second, func() { _ = ts.Shutdown(t.Context()) })
		ts.wantRead(t, "/r", levelLocal, time.Second)
	})
}

func TestLoginWaitsForTheLeadersIndex(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.advanceInASecond(9)
		ts.wantRead(t, "/auth/userpass", "", time.Second, apitest.Bearing(""))
	})
}

func TestDefaultConsistencySetting(t *testing.T) {
	for level, status := range map[consistencyLevel]int{levelFresh: 200, levelSession: 200, levelLinearizable: 503} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			ts.wantRead(t, "/cluster/status", levelLocal, 0)
			ts.Do("GET", "/r?consistency=fresh", "").Want(t, 400, "ValueError")
			ts.Freshness.Err = apitest.Fault(command.CodeNoLeader)
			require.Equal(t, status, ts.Do("GET", "/r", "").Code, level)
			ts.wantRead(t, "/cluster/backup", levelLocal, 0)
			ts.wantRead(t, "/auth/validate", levelLocal, 0)
			ts.wantRead(t, "/auth/userpass", "", 0)
		}, defaultOf(level))
	}
	_, err := parseDefaultLevel("bounded")
	require.ErrorContains(t, err, "fresh, linearizable or session")
}
