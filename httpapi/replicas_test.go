package httpapi

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newReplicaServer has the scope s, the account joe, the RSE ONE with the files s:a and s:dir/b,
// the RSE TWO with s:a, and the RSE ND, which is not deterministic.
func newReplicaServer(t *testing.T, configure ...func(*Config)) *testServer {
	t.Helper()
	ts := newTestServer(t, configure...)
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
		KeyId: "k", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "joe", Type: "USER"})
	t.Cleanup(func() {
		require.Zero(t, ts.Store.Open.Load(), "views left open")
		require.NoError(t, invariants.Check(ts.Store.Tx))
	})
	protocol := `{"hostname": "%s", "port": %d, "prefix": "%s", "impl": "rucio.rse.protocols.gfal.Default",
		"domains": {"lan": {"read": %d, "write": %[4]d}, "wan": {"read": %[4]d, "write": %[4]d}}}`
	for _, step := range [][2]string{
		{"/accounts/root/scopes/s", ""},
		{"/rses/ONE", "{}"},
		{"/rses/TWO", "{}"},
		{"/rses/ND", `{"deterministic": false}`},
		{"/rses/ONE/protocols/davs", fmt.Sprintf(protocol, "one.example", 443, "/dav", 1)},
		{"/rses/ONE/protocols/root", fmt.Sprintf(protocol, "onex.example", 1094, "//eos", 2)},
		{"/rses/TWO/protocols/root", fmt.Sprintf(protocol, "two.example", 1094, "/eos", 1)},
		{"/rses/ND/protocols/davs", fmt.Sprintf(protocol, "nd.example", 443, "/dav", 1)},
		{"/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "bytes": 5, "adler32": "0cc737eb"}, {"scope": "s", "name": "dir/b", "bytes": 6}]}`},
		{"/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "a", "bytes": 5}]}`},
	} {
		ts.Do("POST", step[0], step[1]).Want(t, 201, "")
	}
	return ts
}

// pfns lists what is shown of a file: PFNs in order of priority.
func (ts *testServer) pfns(body string) map[string][]string {
	ts.T.Helper()
	all := map[string][]string{}
	for _, line := range ts.Do("POST", "/replicas/list", body).Want(ts.T, 200, "").Lines(ts.T) {
		file := line.(map[string]any)
		all[file["name"].(string)] = inOrder(line)
	}
	return all
}

// inOrder returns the PFNs of a listed file in order of priority.
func inOrder(line any) []string {
	pfns := line.(map[string]any)["pfns"].(map[string]any)
	ordered := make([]string, len(pfns))
	for pfn, fields := range pfns {
		ordered[int(fields.(map[string]any)["priority"].(float64))-1] = pfn
	}
	return ordered
}

const (
	pfnA1    = "davs://one.example:443/dav/s/8e/cb/a"
	pfnA1x   = "root://onex.example:1094//eos/s/8e/cb/a"
	pfnA2    = "root://two.example:1094/eos/s/8e/cb/a"
	oneFile  = `{"rse": "ONE", "files": [%s]}`
	goodFile = `{"scope": "s", "name": "good", "bytes": 1}`
)

func TestReplicaBodiesRefused(t *testing.T) {
	ts := newReplicaServer(t)
	long := strings.Repeat("x", 251)
	for _, c := range []struct {
		file   string
		status int
		class  string
	}{
		{`{"scope": "s", "name": "x"}`, 400, "InvalidObject"},
		{`{"scope": "s", "bytes": 1}`, 400, "InvalidObject"},
		{`{"name": "x", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": -1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1.5}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": "1"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": true}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": null}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 9223372036854775808}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 99999999999999999999999}`, 400, "InvalidObject"},
		{`{"scope": 1, "name": "x", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": null, "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "` + long + `", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "a b", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "a\u0000b", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": ".a", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s!", "name": "x", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "` + long[:26] + `", "name": "x", "bytes": 1}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "adler32": "xyz"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "adler32": false}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "md5": "0cc737eb"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "state": "X"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "state": "available"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "pfn": 7}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "meta": []}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "colour": "red"}`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "x", "bytes": 1, "tombstone": "soon"}`, 400, "ValueError"},
		{`"s:x"`, 400, "InvalidObject"},
		{`{"scope": "s", "name": "good", "bytes": 1}`, 400, "ValueError"}, // twice
		{`{"scope": "s", "name": "a", "bytes": 6}`, 409, "DataIdentifierAlreadyExists"},
		{`{"scope": "no", "name": "x", "bytes": 1}`, 404, "ScopeNotFound"},
		{`{"scope": "s", "name": "x", "bytes": 1, "pfn": "davs://one.example:443/dav/x"}`, 400, "InvalidPath"},
	} {
		t.Run(c.file, func(t *testing.T) {
			ts.Do("POST", "/replicas", fmt.Sprintf(oneFile, goodFile+","+c.file)).Want(t, c.status, c.class)
		})
	}
	for body, class := range map[string]string{
		"": "ValueError", "{": "ValueError", "[1, 2]": "TypeError", "7": "TypeError", `{"rse": "ONE"}`: "KeyError",
		`{"files": []}`: "KeyError", `{"rse": 1, "files": []}`: "InvalidObject", `{"rse": "ONE", "files": "s:a"}`: "InvalidObject",
		`{"rse": "ONE", "files": null}`: "InvalidObject", `{"rse": "ONE", "files": [` + goodFile + `,]}`: "ValueError",
		`{"rse": "ONE", "files": [` + goodFile + `]} x`: "ValueError", "{\"rse\": \"\xff\"}": "ValueError",
	} {
		for _, method := range []string{"POST", "PUT", "DELETE"} {
			ts.Do(method, "/replicas", body).Want(t, 400, class)
		}
	}
	ts.Do("POST", "/replicas", fmt.Sprintf(oneFile, "")).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [`+goodFile+`], "ignore_availability": "maybe"}`).Want(t, 400, "TypeError")
	many := strings.Repeat(goodFile+",", ts.Limits().Items) + goodFile
	ts.Do("POST", "/replicas", fmt.Sprintf(oneFile, many)).Want(t, 413, "InvalidRequest")
	ts.Do("GET", "/replicas/s/good", "").Want(t, 404, "DataIdentifierNotFound")
}

// TestBulkRequestsOfEachKind sends as many items of each kind as a request may name, as released
// programs do, and one more.
func TestBulkRequestsOfEachKind(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Limits().Items = 100
	most := ts.Limits().Items
	name := `{"scope": "s", "name": "f%d"}`
	ts.Do("POST", "/dids/s/set", `{"type": "DATASET"}`).Want(t, 201, "")
	for _, c := range []struct {
		method, path, body, item string
		want                     int
	}{
		{"POST", "/replicas", `{"rse": "ONE", "files": [%s]}`, `{"scope": "s", "name": "f%d", "bytes": 1, "meta": {"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6}}`, 201},
		{"POST", "/dids/s/set/dids", `{"dids": [%s]}`, name, 201},
		{"POST", "/dids/bulkdidsmeta", `{"dids": [%s]}`, `{"scope": "s", "name": "f%d", "meta": {"a": 7, "b": 8}}`, 201},
		{"POST", "/replicas/suspicious", `{"pfns": [%s]}`, `{"scope": "s", "name": "f%d", "rse": "ONE"}`, 201},
		{"POST", "/replicas/bad", `{"replicas": [%s]}`, `{"scope": "s", "name": "f%d", "rse": "ONE"}`, 201},
		{"PUT", "/replicas", `{"rse": "ONE", "files": [%s]}`, `{"scope": "s", "name": "f%d", "state": "A"}`, 200},
		{"POST", "/replicas/bad/dids", `{"rse": "ONE", "dids": [%s]}`, name, 201},
		{"DELETE", "/dids/s/set/dids", `{"dids": [%s]}`, name, 200},
		{"DELETE", "/replicas", `{"rse": "ONE", "files": [%s]}`, name, 200},
	} {
		items := make([]string, most+1)
		for i := range items {
			items[i] = fmt.Sprintf(c.item, i)
		}
		ts.Do(c.method, c.path, fmt.Sprintf(c.body, strings.Join(items, ", "))).Want(t, 413, "InvalidRequest")
		ts.Do(c.method, c.path, fmt.Sprintf(c.body, strings.Join(items[:most], ", "))).Want(t, c.want, "")
	}
	left := ts.Do("GET", "/replicas/s/f0", "")
	left.Want(t, 200, "")
	require.Contains(t, left.Body.String(), `"states": {}`, "its last replica was bad: the name stays")

	keys := make([]string, 32*most+1)
	for i := range keys {
		keys[i] = fmt.Sprintf(`"k%d": 1`, i)
	}
	refused := ts.Do("POST", "/dids/s/set/meta", `{"meta": {`+strings.Join(keys, ", ")+`}}`)
	refused.Want(t, 413, "InvalidRequest")
	require.Contains(t, refused.Raw("ExceptionMessage"), "counts for 101 items, and 100 are allowed at once: send it in parts")
}

func TestReplicaFieldsArrive(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas/", `{"rse": "ND", "files": [{"name": "n\u002fx", "md5": "d41d8cd98f00b204e9800998ecf8427e", "bytes": 0, "scope": "s",
		"pfn": "davs://nd.example:443/dav/p/q", "state": "T", "type": "FILE", "meta": {"events": 7}, "tombstone": "Thu, 01 Jan 2026 10:00:00 UTC"}],
		"ignore_availability": "true", "_other": {"deep": [1, {"x": null}]}}`).Want(t, 201, "")
	got := ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "n/x"}], "all_states": true}`).Want(t, 200, "").Lines(t)
	nd := got[0].(map[string]any)["pfns"].(map[string]any)["davs://nd.example:443/dav/p/q"].(map[string]any)
	require.Len(t, nd["rse_id"], 32)
	delete(nd, "rse_id")
	require.Equal(t, []any{map[string]any{
		"scope": "s", "name": "n/x", "bytes": 0.0, "md5": "d41d8cd98f00b204e9800998ecf8427e", "adler32": nil,
		"pfns": map[string]any{"davs://nd.example:443/dav/p/q": map[string]any{
			"rse": "ND", "type": "DISK", "volatile": false, "domain": "wan", "priority": 1.0, "client_extract": false,
		}},
		"rses":   map[string]any{"ND": []any{"davs://nd.example:443/dav/p/q"}},
		"states": map[string]any{"ND": "TEMPORARY_UNAVAILABLE"},
	}}, got)
	meta := map[string]string{}
	ref, d, err := did.Find(ts.Store.Tx, "s", "n/x")
	require.NoError(t, err)
	require.EqualValues(t, 1_767_261_600_000_000, d.Replicas[0].Tombstone)
	entries, err := did.LoadMetadata(ts.Store.Tx, ref, d)
	require.NoError(t, err)
	for _, e := range entries {
		meta[e.Key] = e.Value
	}
	require.Equal(t, map[string]string{"events": "7"}, meta)
}

func TestStatesAndDeletion(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "state": "U"}]}`).Want(t, 200, "")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "state": "T"}]}`).Want(t, 500, "UnsupportedOperation")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}]}`).Want(t, 400, "InvalidObject")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "no", "state": "A"}]}`).Want(t, 404, "ReplicaNotFound")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": []}`).Want(t, 200, "")
	ts.Do("PUT", "/replicas", `{"rse": "NO", "files": []}`).Want(t, 404, "RSENotFound")
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": []}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
	require.Equal(t, map[string][]string{"a": {pfnA2}}, ts.pfns(`{"dids": [{"scope": "s", "name": "a"}]}`))

	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "a"}]}`).Want(t, 400, "ValueError")
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}]}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a", "bytes": 5}, {"scope": "s", "name": "dir/b"}]}`).Want(t, 200, "")
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}]}`).Want(t, 404, "ReplicaNotFound")
	ts.Do("GET", "/replicas/s/dir/b", "").Want(t, 404, "DataIdentifierNotFound")
}

func TestListBodies(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/rses/ONE/attr/site", `{"value": "HERE"}`).Want(t, 201, "")
	list := func(fields string) string {
		return `{"dids": [{"scope": "s", "name": "a"}]` + fields + `}`
	}
	for fields, want := range map[string][]string{
		``:                                {pfnA1, pfnA2},
		`, "schemes": null, "sort": null`: {pfnA1, pfnA2},
		`, "schemes": ["root", "davs"]`:   {pfnA1, pfnA2, pfnA1x},
		`, "schemes": ["srm"]`:            {},
		`, "rse_expression": "TWO"`:       {pfnA2},
		`, "rse_expression": "ONE|TWO"`:   {pfnA1, pfnA2},
		`, "domain": "lan"`:               {pfnA1, pfnA2},
		`, "client_location": {"site": "HERE", "ip": "10.0.0.1", "fqdn": null}`: {pfnA1, pfnA2},
		`, "client_location": {"site": null}, "domain": null`:                   {pfnA1, pfnA2},
		`, "updated_after": "2100-01-01T00:00:00"`:                              {},
		`, "updated_after": 1000.5, "signature_lifetime": 60`:                   {pfnA1, pfnA2},
		`, "nrandom": "1", "resolve_archives": false`:                           {pfnA1, pfnA2},
		`, "all_states": "True", "unavailable": 0`:                              {pfnA1, pfnA2},
	} {
		require.Equal(t, map[string][]string{"a": want}, ts.pfns(list(fields)), fields)
	}
	for fields, class := range map[string]string{
		`, "rse_expression": "((("`: "InvalidRSEExpression", `, "rse_expression": "NOSUCH"`: "InvalidRSEExpression", `, "rse_expression": 7`: "InvalidObject",
		`, "schemes": 7`: "InvalidObject", `, "schemes": [1]`: "InvalidObject", `, "domain": 7`: "InvalidObject", `, "client_location": "x"`: "InvalidObject",
		`, "client_location": {"site": 3}`: "InvalidObject", `, "updated_after": "yesterday"`: "ValueError", `, "updated_after": 1e300`: "ValueError",
		`, "nrandom": -1`: "ValueError", `, "nrandom": "many"`: "ValueError", `, "sort": "nosuch"`: "SortingAlgorithmNotSupported", `, "all_states": 7`: "TypeError",
		`, "signature_lifetime": "x"`: "InvalidObject",
	} {
		ts.Do("POST", "/replicas/list", list(fields)).Want(t, 400, class)
	}
	for body, status := range map[string]int{
		`{}`: 200, `{"dids": []}`: 200, `{"dids": null}`: 400, `{"dids": {}}`: 400, `{"dids": [7]}`: 400, `{"dids": [{"scope": "s"}]}`: 400,
		`{"dids": [{"scope": "s", "name": "..."}]}`: 400, `{"dids": [{"scope": "s", "name": "no"}]}`: 404, `{"dids": [{"scope": "no", "name": "a"}]}`: 404,
		`{"dids": [{"scope": "s", "name": "no"}, {"scope": "s", "name": "a"}]}`: 200,
	} {
		require.Equal(t, status, ts.Do("POST", "/replicas/list", body).Code, body)
	}
	one := strings.Repeat(`{"scope": "s", "name": "a"},`, ts.Limits().Items)
	ts.Do("POST", "/replicas/list", `{"dids": [`+one+`{"scope": "s", "name": "a"}]}`).Want(t, 413, "InvalidRequest")
}

func TestListQueries(t *testing.T) {
	ts := newReplicaServer(t)
	shown := func(target string) []string {
		var all []string
		for _, line := range ts.Do("GET", target, "").Want(t, 200, "").Lines(t) {
			file := line.(map[string]any)
			for pfn := range file["pfns"].(map[string]any) {
				all = append(all, pfn)
			}
			require.Len(t, file["states"], 2)
		}
		return all
	}
	require.ElementsMatch(t, []string{pfnA1, pfnA2}, shown("/replicas/s/a"))
	require.ElementsMatch(t, []string{pfnA1, pfnA2, pfnA1x}, shown("/replicas/s/a?schemes=root,davs"))
	require.ElementsMatch(t, []string{pfnA1}, shown("/replicas/s/a/?limit=1"))
	require.Empty(t, shown("/replicas/s/a?limit=0"))
	require.Len(t, shown("/replicas/s/a?select=random&limit=1"), 1)
	ts.Do("GET", "/replicas/s/dir/b", "").Want(t, 200, "")
	ts.Do("GET", "/replicas/s/dir%2Fb", "").Want(t, 200, "")
	ts.Do("GET", "/replicas/s/a?select=nosuch", "").Want(t, 404, "SortingAlgorithmNotSupported")
	ts.Do("GET", "/replicas/s/a?sort=nosuch", "").Want(t, 404, "SortingAlgorithmNotSupported")
	ts.Do("GET", "/replicas/s/a?limit=-1", "").Want(t, 400, "ValueError")
	ts.Do("GET", "/replicas/s/a?limit=x", "").Want(t, 400, "ValueError")
	ts.Do("GET", "/replicas/s", "").Want(t, 400, "ValueError")
	ts.Do("GET", "/replicas/s/a", "", apitest.Header("Accept", "text/html")).Want(t, 406, "UnsupportedRequestedContentType")
	require.Equal(t, "Accept", ts.Do("GET", "/replicas/s/a", "").Header().Get("Vary"))

	// A blocked RSE is listed by GET and not by POST.
	ts.Do("PUT", "/rses/TWO", `{"availability_read": false}`).Want(t, 201, "")
	require.ElementsMatch(t, []string{pfnA1, pfnA2}, shown("/replicas/s/a"))
	require.Equal(t, map[string][]string{"a": {pfnA1}}, ts.pfns(`{"dids": [{"scope": "s", "name": "a"}]}`))
	require.Equal(t, map[string][]string{"a": {pfnA1, pfnA2}}, ts.pfns(`{"dids": [{"scope": "s", "name": "a"}], "unavailable": false}`))
}

func TestSamples(t *testing.T) {
	ts := newReplicaServer(t)
	var files []string
	for i := range 50 {
		files = append(files, fmt.Sprintf(`{"scope": "s", "name": "f%02d", "bytes": 1}`, i))
	}
	ts.Do("POST", "/replicas", fmt.Sprintf(oneFile, strings.Join(files, ","))).Want(t, 201, "")
	var dids []string
	for i := range 50 {
		dids = append(dids, fmt.Sprintf(`{"scope": "s", "name": "f%02d"}`, i))
	}
	names := map[string]bool{}
	for range 40 {
		got := ts.Do("POST", "/replicas/list", `{"nrandom": 3, "dids": [`+strings.Join(dids, ",")+`]}`).Want(t, 200, "").Lines(t)
		require.Len(t, got, 3)
		once := map[string]bool{}
		for _, line := range got {
			name := line.(map[string]any)["name"].(string)
			require.False(t, once[name], "twice in one sample")
			once[name], names[name] = true, true
		}
	}
	require.Greater(t, len(names), 20, "samples are not spread")
	ts.Do("POST", "/replicas/list", fmt.Sprintf(`{"nrandom": %d, "dids": []}`, ts.Limits().Items+1)).Want(t, 413, "InvalidRequest")
	require.Len(t, ts.Do("POST", "/replicas/list", `{"nrandom": 99, "dids": [`+strings.Join(dids, ",")+`]}`).Lines(t), 50)
}

func TestMetalink(t *testing.T) {
	ts := newReplicaServer(t)
	accept := apitest.Header("Accept", "application/metalink4+xml")
	head := "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<metalink xmlns=\"urn:ietf:params:xml:ns:metalink\">\n"
	got := ts.Do("GET", "/replicas/s/a", "", accept).Want(t, 200, "")
	require.Equal(t, "application/metalink4+xml", got.Header().Get("Content-Type"))
	require.Equal(t, head+` <file name="a">
  <identity>s:a</identity>
  <hash type="adler32">0cc737eb</hash>
  <size>5</size>
  <glfn name="/atlas/rucio/s:a"></glfn>
  <url location="ONE" priority="1">`+pfnA1+`</url>
  <url location="TWO" priority="2">`+pfnA2+`</url>
  <url location="ONE" priority="3">`+pfnA1x+`</url>
 </file>
</metalink>
`, got.Body.String())
	got = ts.Do("POST", "/replicas/list?limit=1", `{"dids": [{"scope": "s", "name": "a"}], "domain": "lan", "resolve_parents": true}`, accept).Want(t, 200, "")
	require.Contains(t, got.Body.String(), `  <glfn name="/generic/rucio/s:a"></glfn>
  <url location="ONE" domain="lan" priority="1" client_extract="false">`+pfnA1+`</url>
 </file>
`)
	require.Equal(t, head+"</metalink>\n", ts.Do("POST", "/replicas/list", `{}`, accept).Want(t, 200, "").Body.String())
	ts.Do("GET", "/replicas/s/no", "", accept).Want(t, 404, "DataIdentifierNotFound")
}

func TestDIDsOfPFNs(t *testing.T) {
	ts := newReplicaServer(t)
	for _, path := range []string{"/replicas/dids", "/replicas/getdidsfromreplicas", "/replicas/dids/"} {
		got := ts.Do("POST", path, `{"pfns": ["`+pfnA1+`", "`+pfnA2+`", "davs://nowhere/x", "x"], "rse": null}`).Want(t, 200, "").Lines(t)
		require.ElementsMatch(t, []any{
			map[string]any{pfnA1: map[string]any{"scope": "s", "name": "a"}},
			map[string]any{pfnA2: map[string]any{"scope": "s", "name": "a"}},
		}, got)
	}
	require.Empty(t, ts.Do("POST", "/replicas/dids", `{"pfns": ["`+pfnA2+`"], "rse": "ONE"}`).Want(t, 200, "").Lines(t))
	require.Empty(t, ts.Do("POST", "/replicas/dids", `{"rse": "ONE"}`).Want(t, 200, "").Lines(t))
	ts.Do("POST", "/replicas/dids", `{"pfns": []}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/replicas/dids", `{"pfns": null, "rse": null}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas/dids", `{"pfns": [7], "rse": null}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas/dids", `{"pfns": [], "rse": "NO"}`).Want(t, 404, "RSENotFound")
	ts.Do("POST", "/replicas/dids", `{"pfns": [], "rse": 7}`).Want(t, 400, "InvalidObject")
}

// sentCommands keeps the last command that a node sends to the leader.
type sentCommands struct {
	state.Proposer
	last []byte
}

func (s *sentCommands) Propose(ctx context.Context, t command.Type, issuer string, payload []byte) (command.Result, error) {
	s.last = payload
	return s.Proposer.Propose(ctx, t, issuer, payload)
}

// Rucio's client completes an upload with its checksums.
func TestCompletedUploadCarriesItsChecksum(t *testing.T) {
	var sent sentCommands
	ts := didServer(t, func(c *Config) {
		sent.Proposer = c.Proposer
		c.Proposer = &sent
	})
	ts.Do("PUT", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "f0", "state": "A", "adler32": "0cc737eb"}]}`).Want(t, 200, "")

	var change command.UpdateReplicaStates
	require.NoError(t, proto.Unmarshal(sent.last, &change))
	require.Equal(t, "0cc737eb", change.Files[0].Adler32)
}
