package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// loseLeader makes the node know no leader, and have heard none for a minute.
func (ts *testServer) loseLeader() {
	ts.Freshness.Change(func(f *apitest.Freshness) {
		f.Err, f.Age, f.Heard = apitest.Fault(command.CodeNoLeader), time.Minute, time.Minute
	})
}

func TestFallbackNeverSaysThatANamedItemDoesNotExist(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.DefaultConsistency = "fresh" })
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "known", "bytes": 1}]}`).Want(t, 201, "")
	ts.Do("PUT", "/config/dapple/empty_list_for_unknown_dids/true", "").Want(t, 201, "")
	ts.loseLeader()
	defer func() { require.NoError(t, ts.Shutdown(t.Context())) }()
	const known, unknown = `{"scope": "s", "name": "known"}`, `{"scope": "s", "name": "none"}`
	dids := func(list ...string) string { return `{"dids": [` + strings.Join(list, ",") + `]}` }
	for _, c := range []struct {
		method, path, body string
		status             int
	}{
		{"GET", "/dids/s/none", "", 503},
		{"GET", "/dids/s/none/files", "", 503},
		{"GET", "/replicas/s/none", "", 503},
		{"GET", "/redirect/s/none", "", 503},
		{"GET", "/rules/" + strings.Repeat("0", 32), "", 503},
		{"POST", "/replicas/list", dids(unknown), 503},
		{"POST", "/replicas/exists", dids(known, unknown), 503},
		// The response would have begun before the unknown name.
		{"POST", "/replicas/exists", dids(strings.Repeat(known+",", 990) + unknown), 503},
		{"GET", "/dids/s/known", "", 200},
		{"POST", "/replicas/exists", dids(known), 200},
		{"POST", "/replicas/list", dids(known, unknown), 200},
		{"POST", "/dids/bulkmeta", dids(unknown), 200},
		{"GET", "/rses/NONE", "", 404},
	} {
		what := fmt.Sprintf("%s %s %.80s", c.method, c.path, c.body)
		got := ts.Do(c.method, c.path, c.body)
		require.Equal(t, c.status, got.Code, what)
		require.Equal(t, "true", got.Header().Get("X-Dapple-Fallback"), what)
		require.Equal(t, c.status == 503, got.Header().Get("Retry-After") != "", what)
	}
	named := ts.Do("POST", "/replicas/exists?consistency=local", dids(unknown)).Want(t, 200, "")
	require.Contains(t, named.Body.String(), `"exists":false`)
	require.Empty(t, named.Header().Get("X-Dapple-Fallback"))
}

// A new login route must say that it is one, or it would not wait for the passwords that were written before it.
func TestFreshnessOfRoutes(t *testing.T) {
	special := map[string]edge.Freshness{
		"/auth/validate": edge.FreshIfPossible, "/cluster/backup": edge.FreshAlways, "/cluster/status": edge.FreshNever,
		"/auth/renew": edge.FreshIfPossible, "/auth/oidc_refresh": edge.FreshIfPossible,
		"/cluster/top": edge.FreshNever, "/cluster/debug": edge.FreshNever,
	}
	for _, r := range newTestServer(t).api.routes() {
		if r.Method != "GET" {
			continue
		}
		want := special[r.Path]
		if r.Access == edge.AccessPublic && strings.HasPrefix(r.Path, "/auth/") {
			want = edge.FreshIfPossible
		}
		require.Equal(t, want, r.Freshness, r.Path)
	}
}

func TestFollowingFeedEndsAtANodeThatCannotCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newReplicaServer(t)
		defer func() { require.NoError(t, ts.Shutdown(t.Context())) }()
		lasts := func() time.Duration {
			began := time.Now()
			require.Equal(t, "close", ts.Do("GET", "/changes", "").Want(t, 200, "").Header().Get("Connection"))
			return time.Since(began)
		}
		failIn := func(d time.Duration, failing bool) { time.AfterFunc(d, func() { ts.KeepingUp.SetFailing(failing) }) }
		failIn(time.Hour+time.Second, true)
		require.Equal(t, time.Hour+time.Second, lasts(), "the feed of a healthy node continues")
		require.Equal(t, 5*time.Second, lasts(), "a reader that reconnects must not spin")
		failIn(time.Second, false)
		failIn(time.Minute, true)
		require.Equal(t, time.Minute, lasts(), "a node that recovers in time keeps a new feed")
	})
}
