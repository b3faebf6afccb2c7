package server

import (
	"net/http"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// wantClosing checks after a time whether the node closes connections, and that its gauge agrees.
func (ts *routeServer) wantClosing(t *testing.T, after time.Duration, closing bool) {
	t.Helper()
	time.Sleep(after)
	got := ts.Do("GET", "/r?consistency=local", "").Want(t, 200, "")
	require.Equal(t, closing, got.Header().Get("Connection") == "close")
	require.Equal(t, closing, testutil.ToFloat64(newCatchUpGauge(ts.Shared)) == 1)
}

func TestNodeClosesConnectionsWhileItCannotCatchUp(t *testing.T) {
	for _, level := range []consistencyLevel{levelFresh, levelLinearizable, levelSession} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			go ts.fresh.watch(t.Context())
			ts.wantClosing(t, watchPause+indexTimeout-time.Millisecond, false)
			ts.wantClosing(t, 2*time.Millisecond, true)
			ts.wantClosing(t, time.Minute, true)
			ts.Store.Advance(9)
			ts.wantClosing(t, 2*recoveryPause, false)

			ts.leaderFails(apitest.Fault(command.CodeNoLeader))
			ts.wantClosing(t, watchPause, true)
			ts.leaderFails(nil)
			ts.wantClosing(t, 2*recoveryPause, false)

			// The test is no read: nothing is logged or counted as a fallback.
			require.NotContains(t, ts.Logs.String(), "level=WARN")
			require.Zero(t, testutil.ToFloat64(ts.fresh.fallbacks))
		}, defaultOf(level))
	}
}

func TestNodeKeepsConnectionsThroughAShortFaultAndAsASingleServer(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		go ts.fresh.watch(t.Context())
		time.AfterFunc(indexTimeout, func() { ts.Store.Advance(9) })
		for range 100 {
			ts.wantClosing(t, 100*time.Millisecond, false)
		}
	})
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.Freshness.Change(func(f *apitest.Freshness) { f.Single = true })
		go ts.fresh.watch(t.Context())
		ts.wantClosing(t, time.Minute, false)
	})
}

func TestStatusShowsThatReadsWouldBeRefusedWithoutAnyRead(t *testing.T) {
	for level, want := range map[consistencyLevel]string{levelFresh: "refused", levelLinearizable: "refused", levelSession: ""} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			go ts.fresh.watch(t.Context())
			time.Sleep(watchPause + indexTimeout)
			ts.wantReported(t, want)

			ts.Store.Advance(9)
			ts.wantReported(t, "")
		}, defaultOf(level))
	}
}

func TestLoginsAreNotCountedAsFallbacks(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.leaderFails(apitest.Fault(command.CodeNoLeader))
		ts.wantFallback(t, "/auth/userpass", "", 0)
		ts.wantFallback(t, "/auth/validate", levelLocal, 0)
		require.Zero(t, testutil.ToFloat64(ts.fresh.fallbacks))
		ts.wantFallback(t, "/r", levelLocal, 0)
		require.EqualValues(t, 1, testutil.ToFloat64(ts.fresh.fallbacks))
	}, defaultOf(levelFresh))
}

func TestNodeThatCannotCatchUpKeepsYoungConnections(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.KeepingUp.SetFailing(true)
		connection := edge.WithConn(t.Context(), nil)
		for _, want := range []string{"", "", "close"} {
			got := ts.Do("GET", "/r?consistency=local", "", func(r *http.Request) { *r = *r.WithContext(connection) })
			require.Equal(t, want, got.Want(t, 200, "").Header().Get("Connection"))
			time.Sleep(900 * time.Millisecond)
		}
	})
}
