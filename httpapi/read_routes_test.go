package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Every GET of the catalogue and every POST that only lists is read at a level; the level is no
// filter of a search.
func TestRoutesThatRead(t *testing.T) {
	ts := newTestServer(t)
	reading := map[string]bool{}
	for _, r := range ts.api.routes() {
		if r.Reads() && r.Method != http.MethodGet {
			reading[r.Path] = true
		}
		require.Equal(t, r.Method == http.MethodGet && r.Access == edge.NeedsToken, r.Method == http.MethodGet && r.Reads(), r.Path)
	}
	require.Equal(t, map[string]bool{
		"/replicas/list": true, "/replicas/exists": true, "/replicas/dids": true, "/replicas/getdidsfromreplicas": true,
		"/replicas/datasets_bulk": true, "/dids/bulkfiles": true, "/dids/bulkmeta": true, "/dids/deletion_preview": true,
		"/locks/bulk_locks_for_dids": true, "/deletions/paths": true,
	}, reading)
}

// shortReads are the routes of the catalogue's contents that read a few records.
var shortReads = map[string]bool{
	"/dids/:scope/*name": true, "/dids/:scope/*name/status": true, "/dids/:scope/*name/meta": true, "/dids/new": true, "/replicas/:scope": true,
	"/rules/:rule": true, "/rules/:rule/history": true, "/requests/:scope/*name/:rse": true, "/trash/usage": true, "/deletions/storages": true,
}

// Reads of the catalogue's contents are limited if they may be long, and those for administration never
// are.
func TestRoutesOfLongReads(t *testing.T) {
	ts := newTestServer(t)
	contents := map[string]bool{"dids": true, "files": true, "dumps": true, "replicas": true, "archives": true, "redirect": true, "rules": true, "locks": true, "requests": true, "reports": true, "verification": true, "completeness": true, "trash": true, "deletions": true}
	for _, r := range ts.api.routes() {
		top := strings.Split(r.Path, "/")[1]
		switch {
		case !r.Reads():
			require.False(t, r.MayBeLong, "%s %s does not read", r.Method, r.Path)
		case contents[top]:
			require.NotEqual(t, shortReads[r.Path], r.MayBeLong, "%s %s: mark it with Long(), or add it to shortReads", r.Method, r.Path)
		default:
			scans := strings.Contains(r.Path, "/rules") || r.Path == "/cluster/upgrade"
			require.Equal(t, scans, r.MayBeLong, "%s %s is for administration", r.Method, r.Path)
		}
	}
}

// Where every parameter of the query is a condition, the level is none.
func TestConsistencyLevelIsNotAFilter(t *testing.T) {
	ts := newTestServer(t)
	ts.Do("POST", "/accounts/joe", `{"type": "USER", "email": "joe@x.org"}`).Want(t, 201, "")
	require.Len(t, ts.Do("GET", "/accounts?consistency=bounded&max_stale=5", "").Want(t, 200, "").Lines(t), 1)
	ts = didServer(t)
	all := ts.Do("GET", "/dids/s/dids/search?type=all", "").Want(t, 200, "").Lines(t)
	require.NotEmpty(t, all)
	require.Equal(t, all, ts.Do("GET", "/dids/s/dids/search?type=all&consistency=bounded&max_stale=5", "").Want(t, 200, "").Lines(t))
}
