package httpapi

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Rucio's routes that Dapple does not serve say so with and without a token, and none is mistaken
// for the name of a DID.
func TestRoutesThatRucioHasAlone(t *testing.T) {
	ts := didServer(t)
	writes := ts.Store.Tx.Writes
	for _, request := range []string{
		"GET /auth/gss", "GET /auth/ssh", "GET /auth/ssh_challenge_token", "GET /auth/saml", "PUT /identities/root/gss",
		"GET /dids/s/f0/follow", "POST /dids/s/f0/follow", "DELETE /dids/s/dir/f0/follow/", "PUT /dids/s/f0/follow",
		"POST /dids/s/f0/s/out/5/sample", "GET /dids/new",
		"GET /rses/ONE/qos_policy", "POST /rses/ONE/qos_policy/X", "DELETE /rses/ONE/qos_policy/X",
		"GET /heartbeats",
		"GET /lifetime_exceptions/", "GET /meta_conventions/", "POST /nongrid_traces/",
		"GET /opendata/dids", "POST /requests/list",
		"GET /vos/",
	} {
		method, path, _ := strings.Cut(request, " ")
		for name, options := range map[string][]apitest.Option{"root": nil, "anonymous": {func(r *http.Request) { r.Header.Del(rucio.HeaderToken) }}} {
			if path == "/dids/new" && name == "anonymous" {
				continue // with a slash at its end it is a scope, which takes a token
			}
			t.Run(request+" by "+name, func(t *testing.T) {
				got := ts.Do(method, path, `{}`, options...).Want(t, 404, "UnsupportedOperation")
				require.Equal(t, edge.TypeBytes, got.Header().Get("Content-Type"))
				require.Equal(t, "UnsupportedOperation", got.Value(t).(map[string]any)["ExceptionClass"])
				require.Contains(t, got.Raw("ExceptionMessage"), "not served here")
			})
		}
	}
	require.Equal(t, writes, ts.Store.Tx.Writes)
	// A path that only resembles one of these routes is a name: it is encoded, or has another method than Rucio's.
	ts.Do("GET", "/dids/s/f0%2Ffollow", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("POST", "/dids/s/x%2Ffollow", `{"type":"DATASET"}`).Want(t, 201, "")
	ts.Do("GET", "/dids/s/x%2Ffollow", "").Want(t, 200, "")
	ts.Do("GET", "/dids/new/", "").Want(t, 200, "")
	ts.Do("GET", "/dids/s/a/b/c/5/sample", "").Want(t, 404, "DataIdentifierNotFound")
}

// A row of another file takes the place of an unserved one.
func TestUnservedRowsGiveWay(t *testing.T) {
	own := edge.Post("/dids/sample", func(*edge.Request) {})
	found := 0
	for _, row := range withUnserved([]edge.Route{own}) {
		if row.Method == own.Method && row.Path == own.Path {
			require.Equal(t, edge.NeedsToken, row.Access)
			found++
		}
	}
	require.Equal(t, 1, found)
}

func TestSubresourcesOfUnknownNames(t *testing.T) {
	ts := didServer(t)
	for _, path := range []string{
		"/replicas/s/none/datasets_vp", "/replicas/s/dir/none/datasets_vp/", "/replicas/s/none/datasets_vp?deep=True",
		"/dids/s/none/dids/history", "/dids/nowhere/none/dids/history", "/dids/s/dir/none/dids/history/",
	} {
		got := ts.Do("GET", path, "").Want(t, 200, "")
		require.Equal(t, edge.TypeLines, got.Header().Get("Content-Type"), path)
		require.Empty(t, got.Body.String(), path)
		ts.Do("GET", path, "", apitest.Header("Accept", "text/xml")).Want(t, 406, "UnsupportedRequestedContentType")
		ts.Do("GET", path, "", func(r *http.Request) { r.Header.Del(rucio.HeaderToken) }).Want(t, 401, "CannotAuthenticate")
	}
	ts.Do("POST", "/dids/s/set", `{"type":"DATASET","dids":[{"scope":"s","name":"f0"}]}`).Want(t, 201, "")
	same := ts.Do("GET", "/replicas/s/set/datasets", "").Want(t, 200, "").Body.String()
	require.NotEmpty(t, same)
	require.Equal(t, same[:len(same)-2]+`, "vp": false}`+"\n", ts.Do("GET", "/replicas/s/set/datasets_vp", "").Want(t, 200, "").Body.String())
}

// The page on compatibility says what Rucio has and this server does not.
func TestUnservedRoutesAreListed(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/rucio-differences.md")
	require.NoError(t, err)
	_, section, found := strings.Cut(string(page), "## Routes that are not served")
	require.True(t, found)
	section, _, _ = strings.Cut(section, "\n## ")
	names := unservedResources[:]
	for _, row := range unservedPaths {
		literals := slices.DeleteFunc(strings.Split(row.path, "/"), func(s string) bool { return strings.ContainsAny(s, ":*") })
		names = append(names, literals[len(literals)-1])
	}
	for _, name := range names {
		require.Contains(t, section, "/"+name, "docs/reference/rucio-differences.md does not list it")
	}
}
