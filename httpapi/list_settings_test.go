package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// addDoors adds the RSE FAR at the site far, with a replica of s:a and a protocol for each scheme.
func (ts *testServer) addDoors(schemes ...string) {
	ts.Do("POST", "/rses/FAR", `{"lfn2pfn_algorithm": "identity"}`).Want(ts.T, 201, "")
	for _, scheme := range schemes {
		ts.Do("POST", "/rses/FAR/protocols/"+scheme, `{"hostname": "far.example", "port": 1, "prefix": "/d", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": {"wan": {"read": 1}, "lan": {"read": 1}}}`).Want(ts.T, 201, "")
	}
	ts.Do("POST", "/rses/FAR/attr/site", `{"value": "far"}`).Want(ts.T, 201, "")
	ts.Do("POST", "/replicas", `{"rse": "FAR", "files": [{"scope": "s", "name": "a", "bytes": 5}]}`).Want(ts.T, 201, "")
}

func (ts *testServer) pfnAtFar(scheme, site, more string) string {
	ts.T.Helper()
	body := fmt.Sprintf(`{"dids": [{"scope": "s", "name": "a"}], "rse_expression": "FAR", "schemes": [%q], "client_location": {"site": %q}%s}`, scheme, site, more)
	return inOrder(ts.Do("POST", "/replicas/list", body).Want(ts.T, 200, "").Lines(ts.T)[0])[0]
}

func TestListsLeadThroughTheCacheOfASite(t *testing.T) {
	ts := newReplicaServer(t)
	ts.addDoors("root", "https", "davs")
	const rest, cache = "://far.example:1/d/s/a", "root://cache.example:1094//"
	require.Equal(t, "root"+rest, ts.pfnAtFar("root", "near", ""))
	ts.Do("POST", "/config", `{"root-proxy-internal": {"near": "cache.example:1094", "far": "own.example", "off": false}}`).Want(t, 201, "")
	require.Equal(t, cache+"root"+rest, ts.pfnAtFar("root", "near", ""))
	require.Equal(t, cache+"https"+rest, ts.pfnAtFar("https", "near", ""))
	require.Equal(t, "davs"+rest, ts.pfnAtFar("davs", "near", ""), "as in Rucio")
	require.Equal(t, "root"+rest, ts.pfnAtFar("root", "near", `, "domain": "lan"`))
	require.Equal(t, "root"+rest, ts.pfnAtFar("root", "far", `, "domain": "wan"`), "the site's own RSE")
	for _, site := range []string{"", "other", "off", strings.Repeat("x", 5000)} {
		require.Equal(t, "root"+rest, ts.pfnAtFar("root", site, ""))
	}
	require.Contains(t, ts.Do("GET", "/redirect/s/a/metalink?site=near&schemes=root", "").Want(t, 200, "").Body.String(), cache+"root"+rest)
	ts.Do("DELETE", "/config/root-proxy-internal/near", "").Want(t, 200, "")
	require.Equal(t, "root"+rest, ts.pfnAtFar("root", "near", ""))
}

func TestSimulateMultirange(t *testing.T) {
	ts := newReplicaServer(t)
	ts.addDoors("davs")
	for value, connections := range map[string]string{`"12"`: "12", `"0"`: "1", `"many"`: "1", `true`: "1"} {
		ts.Do("POST", "/rses/FAR/attr/simulate_multirange", `{"value": `+value+`}`).Want(t, 201, "")
		require.Equal(t, "davs://far.example:1/d/s/a&#multirange=false&nconnections="+connections, ts.pfnAtFar("davs", "", ""))
	}
	binary := ts.Do("GET", "/replicas/s/a", "", apitest.Header("Accept", edge.TypeReplicas)).Want(t, 200, "").Body.String()
	require.Contains(t, binary, "davs://far.example:1/d/s/a")
	require.NotContains(t, binary, "multirange", "readers of the binary list take a PFN for a path")
}

func TestSignatureLifetimeOfTheConfiguration(t *testing.T) {
	ts, _ := newStoreServer(t)
	ts.Do("PUT", "/config/credentials/signature_lifetime/1200", "").Want(t, 201, "")
	require.Contains(t, ts.pfnAtStore(""), "X-Amz-Expires=1200&")
	require.Contains(t, ts.pfnAtStore(`, "signature_lifetime": 60`), "X-Amz-Expires=60&")
	ts.Do("PUT", "/config/credentials/signature_lifetime/long", "").Want(t, 201, "")
	require.Contains(t, ts.pfnAtStore(""), "X-Amz-Expires=600&")
}

// curl --json accepts only application/json.
func TestListsAsJSONArrays(t *testing.T) {
	ts := newReplicaServer(t)
	var files []string
	for i := range 600 { // several buffers of a stream
		files = append(files, fmt.Sprintf(`{"scope": "s", "name": "many%d", "bytes": 1}`, i))
	}
	ts.addDoors("davs")
	many := "[" + strings.Join(files, ",") + "]"
	ts.Do("POST", "/replicas", `{"rse": "FAR", "files": `+many+`}`).Want(t, 201, "")
	for _, list := range [][3]string{
		{"POST", "/replicas/list", `{"dids": ` + many + `}`},
		{"POST", "/replicas/list?page_size=7", `{"dids": ` + many + `}`},
		{"POST", "/replicas/exists", `{"dids": ` + many + `}`},
		{"GET", "/replicas/s/a"},
		{"GET", "/rses/"},
		{"GET", "/rules/"},
	} {
		lines := ts.Do(list[0], list[1], list[2]).Want(t, 200, "").Lines(t)
		got := ts.Do(list[0], list[1], list[2], apitest.Header("Accept", edge.TypeJSON)).Want(t, 200, "")
		require.Equal(t, edge.TypeJSON, got.Header().Get("Content-Type"), list[1])
		var items []any
		require.NoError(t, json.Unmarshal(got.Body.Bytes(), &items), list[1])
		require.Equal(t, append([]any{}, lines...), items, list[1])
	}
	both := ts.Do("GET", "/rses/", "", apitest.Header("Accept", "application/json, */*;q=0.1")).Want(t, 200, "")
	require.Equal(t, edge.TypeLines, both.Header().Get("Content-Type"), "a client that got lines before still gets them")
}

func TestStatesByName(t *testing.T) {
	ts := newReplicaServer(t)
	ts.addDoors("davs")
	stateOf := func(name string) any {
		line := ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "`+name+`"}], "all_states": true}`).Lines(t)[0]
		return line.(map[string]any)["states"].(map[string]any)["FAR"]
	}
	ts.Do("PUT", "/replicas", `{"rse": "FAR", "files": [{"scope": "s", "name": "a", "state": "UNAVAILABLE"}]}`).Want(t, 200, "")
	require.Equal(t, "UNAVAILABLE", stateOf("a"))
	ts.Do("POST", "/replicas", `{"rse": "FAR", "files": [{"scope": "s", "name": "new", "bytes": 1, "state": "COPYING"}]}`).Want(t, 201, "")
	require.Equal(t, "COPYING", stateOf("new"))
	ts.Do("POST", "/dids/s/named", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/named/dids", `{"rse": "FAR", "dids": [{"scope": "s", "name": "child", "bytes": 1, "state": "COPYING"}]}`).Want(t, 201, "")
	require.Equal(t, "COPYING", stateOf("child"))
}

func TestGuessedKeysAreRefused(t *testing.T) {
	ts := newReplicaServer(t).allowUnknownNames()
	for path, body := range map[string]string{
		"/replicas/badreplicas": `{"pfn": ["davs://far.example:1/d/s/a"], "reason": "r"}`,
		"/replicas/bad":         `{"pfn": "davs://far.example:1/d/s/a"}`,
		"/replicas/suspicious":  `{"files": ["davs://far.example:1/d/s/a"], "pfns": []}`,
		"/replicas/bad/pfns":    `{"urls": ["davs://far.example:1/d/s/a"], "state": "BAD"}`,
		"/replicas/bad/dids":    `{"files": [{"scope": "s", "name": "a"}], "rse": "R"}`,
		"/replicas/tombstone":   `{"files": [{"scope": "s", "name": "a", "rse": "R"}]}`,
		"/replicas/quarantine":  `{"paths": ["x"], "rse": "R"}`,
		"/replicas/list":        `{"did": {"scope": "s", "name": "a"}, "schemes": ["root"]}`,
	} {
		got := ts.Do("POST", path, body)
		require.Equal(t, 400, got.Code, path)
		require.Contains(t, got.Body.String(), "is unknown", path)
	}
	for _, body := range []string{`{}`, `{"pfns": [], "reason": "r", "vo": "def", "tags": []}`} {
		ts.Do("POST", "/replicas/badreplicas", body).Want(t, 201, "")
	}
	ts.Do("POST", "/replicas/list", `{"dids": [], "schemes": ["root"], "client_location": {"site": "x"}}`).Want(t, 200, "")
}
