package server

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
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
		ts.route(edge.Get("/r", empty), edge.Get("/cluster/status", empty).Fresh(edge.FreshNever),
			edge.Get("/cluster/backup", empty).Fresh(edge.FreshAlways), edge.Get("/auth/validate", empty).Fresh(edge.FreshIfPossible),
			edge.Get("/auth/userpass", empty).Public().Fresh(edge.FreshIfPossible))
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
	require.Empty(t, got.Header().Get(headerFallback))
}

// wantFallback checks that a GET falls back to a level after the given time.
func (ts *routeServer) wantFallback(t *testing.T, path string, level consistencyLevel, after time.Duration, options ...apitest.Option) {
	t.Helper()
	began := time.Now()
	got := ts.Do("GET", path, "", options...).Want(t, 200, "")
	require.Equal(t, string(level), got.Header().Get(headerLevel))
	require.Equal(t, after, time.Since(began))
	require.Equal(t, "true", got.Header().Get(headerFallback))
}

// wantRefusal checks that a GET is refused after the given time.
func (ts *routeServer) wantRefusal(t *testing.T, path string, after time.Duration, options ...apitest.Option) {
	t.Helper()
	began := time.Now()
	got := ts.Do("GET", path, "", options...).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, after, time.Since(began))
	require.Equal(t, "1", got.Header().Get("Retry-After"))
	require.Empty(t, got.Header().Get(headerFallback))
}

// leaderFails sets the error of the node's requests for a read index. nil ends the fault.
func (ts *routeServer) leaderFails(err error) {
	ts.Freshness.Change(func(f *apitest.Freshness) { f.Err = err })
}

// wantReported checks what the node shows in the cluster's status once it has had time to notice a recovery.
func (ts *routeServer) wantReported(t *testing.T, state string) {
	t.Helper()
	time.Sleep(2 * recoveryPause)
	ts.Freshness.Change(func(f *apitest.Freshness) { require.Equal(t, state, f.Reads) })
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

func TestNodeWithALeaderRefusesReadsUntilItHasCaughtUp(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		for i, index := range []uint64{9, 12} {
			ts.Freshness.Change(func(f *apitest.Freshness) { f.Index = index })
			ts.wantRefusal(t, "/r", indexTimeout)
			time.Sleep(time.Minute)
			ts.wantRefusal(t, "/r", 0)
			ts.wantRefusal(t, "/r", 0, apitest.Header("Cookie", ourCookie+"7"))
			ts.wantRefusal(t, "/r?consistency=linearizable", 0)
			ts.wantRefusal(t, "/cluster/backup", 0)
			ts.wantRead(t, "/r?consistency=local", levelLocal, 0)
			ts.wantRead(t, "/cluster/status", levelLocal, 0)
			ts.wantFallback(t, "/auth/userpass", "", 0)
			ts.wantFallback(t, "/auth/validate", levelLocal, 0)
			ts.wantReported(t, "refused")
			ts.Store.Advance(index)
			ts.wantReported(t, "")
			ts.wantRead(t, "/r", levelLinearizable, 0)
			require.Equal(t, i+1, strings.Count(ts.Logs.String(), "is refusing reads"))
			require.Equal(t, i+1, strings.Count(ts.Logs.String(), "has stopped refusing reads"))
		}
	})
}

func TestNodeWithoutALeaderRefusesReads(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.leaderFails(command.Errorf(command.CodeNoLeader, "no leader: 1 of 3 voters reachable"))
		for _, path := range []string{"/r", "/r", "/cluster/backup"} {
			ts.wantRefusal(t, path, 0)
			require.Regexp(t, "1 of 3 voters reachable.*consistency=local", ts.Do("GET", path, "").Raw("ExceptionMessage"))
		}
		require.NotContains(t, ts.Do("GET", "/r?consistency=linearizable", "").Raw("ExceptionMessage"), "consistency=local")

		ts.wantRead(t, "/r?consistency=local", levelLocal, 0)
		ts.wantRead(t, "/cluster/backup?consistency=local", levelLocal, 0)
		ts.wantRead(t, "/cluster/status", levelLocal, 0)
		ts.wantFallback(t, "/auth/userpass", "", 0)
		ts.wantReported(t, "refused")

		ts.Store.Advance(9)
		ts.leaderFails(nil)
		ts.wantRead(t, "/r", levelLinearizable, 0)
		ts.wantReported(t, "")
		require.Equal(t, 1, strings.Count(ts.Logs.String(), "is refusing reads: it knows no leader"))
		require.Equal(t, 1, strings.Count(ts.Logs.String(), "has stopped refusing reads"))
		require.NotContains(t, ts.Logs.String(), "fall back")
	})
}

// A node that has just found or lost its leader fails at once to get a read index.
func TestLinearizableReadOutlastsAChangeOfLeader(t *testing.T) {
	for _, path := range []string{"/r", "/r?consistency=linearizable"} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			ts.Store.Advance(9)
			ts.leaderFails(apitest.Fault(command.CodeNotReady))
			time.AfterFunc(recoveryPause/2, func() { ts.leaderFails(nil) })
			ts.wantRead(t, path, levelLinearizable, recoveryPause)
		})
	}
}

func TestNodeFallsBackOnlyWhileItKnowsNoLeader(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.wantRefusal(t, "/r", indexTimeout)
		ts.leaderFails(apitest.Fault(command.CodeNoLeader))
		ts.wantFallback(t, "/r", levelLocal, 0)
		ts.wantFallback(t, "/r", levelSession, 0, apitest.Header("Cookie", ourCookie+"7"))
		ts.wantReported(t, "fall_back")

		// With a leader, reads wait again. A leader that cannot be asked is still a leader.
		ts.leaderFails(apitest.Fault(command.CodeNotReady))
		ts.wantRefusal(t, "/r", indexTimeout)
		ts.leaderFails(apitest.Fault(command.CodeNoLeader))
		ts.wantFallback(t, "/r", levelLocal, 0)
		ts.leaderFails(nil)
		ts.advanceInASecond(9)
		ts.wantRead(t, "/r", levelLinearizable, time.Second)
		ts.wantReported(t, "")
		require.Equal(t, 2, strings.Count(ts.Logs.String(), "reads fall back"))
		require.Equal(t, 2, strings.Count(ts.Logs.String(), "reads no longer fall back"))
	}, defaultOf(levelFresh))
}

func TestFallbackDeniesNoDIDReplicaOrRule(t *testing.T) {
	for code, status := range map[command.Code]int{
		command.CodeDIDNotFound: 503, command.CodeReplicaNotFound: 503, command.CodeRuleNotFound: 503, command.CodeRSENotFound: 404,
	} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			ts.route(edge.Get("/absent", func(req *edge.Request) { req.Fail(command.Errorf(code, "not found")) }))
			ts.leaderFails(apitest.Fault(command.CodeNoLeader))
			got := ts.Do("GET", "/absent", "")
			require.Equal(t, status, got.Code, code)
			require.Equal(t, status == 503, got.Header().Get("Retry-After") != "")
			require.Equal(t, "true", got.Header().Get(headerFallback))
			require.Equal(t, 404, ts.Do("GET", "/absent?consistency=local", "").Code)
		}, defaultOf(levelFresh))
	}
}

// A node that is cut off may lack the account or the new password, and a mover exits after a 401.
func TestFallbackRefusesNoLoginForGood(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		refuse := func(req *edge.Request) { req.Fail(command.Errorf(command.CodeCannotAuthenticate, "wrong password")) }
		ts.route(edge.Get("/auth/x509", refuse).Public().Fresh(edge.FreshIfPossible))

		ts.leaderFails(apitest.Fault(command.CodeNoLeader))
		got := ts.Do("GET", "/auth/x509", "")
		require.Equal(t, 503, got.Code)
		require.NotEmpty(t, got.Header().Get("Retry-After"))
		require.Contains(t, got.Body.String(), "wrong password")

		ts.leaderFails(nil)
		ts.advanceInASecond(9)
		require.Equal(t, 401, ts.Do("GET", "/auth/x509", "").Code)
	})
}

func TestImpatientClientIsRefusedAtOnceNextTime(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		ts.Do("GET", "/r", "", func(r *http.Request) { *r = *r.WithContext(ctx) })
		ts.wantRefusal(t, "/r", 0)
	})
}

func TestReadIsRefusedWithoutASlot(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		first := make(chan apitest.Answer)
		go func() { first <- ts.Do("GET", "/r", "") }()
		synctest.Wait()
		ts.wantRefusal(t, "/r", 0)
		ts.advanceInASecond(9)
		ts.wantRead(t, "/r", levelLinearizable, time.Second, apitest.Header("Cookie", ourCookie+"8"))
		require.Equal(t, "linearizable", (<-first).Header().Get(headerLevel))
	}, func(c *edge.Config) { c.Limits.Connections = 2 })
}

func TestLoginWaitsForTheLeadersIndex(t *testing.T) {
	behindLeader(t, func(t *testing.T, ts *routeServer) {
		ts.advanceInASecond(9)
		ts.wantRead(t, "/auth/userpass", "", time.Second, apitest.Bearing(""))
	})
}

func TestDefaultConsistencySetting(t *testing.T) {
	for level, status := range map[consistencyLevel]int{levelFresh: 200, levelSession: 200, levelLinearizable: 503, "": 503} {
		behindLeader(t, func(t *testing.T, ts *routeServer) {
			ts.wantRead(t, "/cluster/status", levelLocal, 0)
			ts.Do("GET", "/r?consistency=fresh", "").Want(t, 400, "ValueError")
			ts.leaderFails(apitest.Fault(command.CodeNoLeader))
			require.Equal(t, status, ts.Do("GET", "/r", "").Code, level)
			want := ts.wantFallback
			if level == levelSession {
				want = ts.wantRead
			}
			ts.wantRefusal(t, "/cluster/backup", 0)
			ts.wantRefusal(t, "/r?consistency=linearizable", 0)
			want(t, "/auth/validate", levelLocal, 0)
			want(t, "/auth/userpass", "", 0)
			ts.wantRead(t, "/cluster/status", levelLocal, 0)
		}, defaultOf(level))
	}
	_, err := parseDefaultLevel("bounded")
	require.ErrorContains(t, err, "fresh, linearizable or session")
}
