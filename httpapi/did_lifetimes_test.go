package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/dids"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// lifetimeServer is a didServer in which DIDs end.
func lifetimeServer(t *testing.T, configure ...func(*Config)) *testServer {
	t.Helper()
	ts := didServer(t, configure...)
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: 1})
	return ts
}

func TestLifetimes(t *testing.T) {
	ts := lifetimeServer(t)
	expires := func(name string) any {
		return ts.Do("GET", "/dids/s/"+name+"/meta", "").Want(t, 200, "").Value(t).(map[string]any)["expired_at"]
	}
	ts.playDIDs(t, []didStep{
		{"POST", "/dids/s/ds", `{"type":"DATASET","lifetime":3600,"dids":[{"scope":"s","name":"f0"}]}`, 201, ""},
		{"POST", "/dids/s/cont", `{"type":"CONTAINER","dids":[{"scope":"s","name":"ds"}]}`, 201, ""},
	})
	require.NotNil(t, ts.Do("GET", "/dids/s/ds", "").Want(t, 200, "").Value(t).(map[string]any)["expired_at"])
	for _, step := range []struct {
		method, path, body string
		ends               bool
	}{
		{"POST", "/dids/s/ds/meta/lifetime", `{"value": null, "recursive": false}`, false},
		{"POST", "/dids/s/ds/meta/lifetime", `{"value": 86400}`, true},
		{"PUT", "/dids/s/ds/meta", `{"meta": {"lifetime": null}}`, false},
		{"PUT", "/dids/s/ds/meta", `{"meta": {"lifetime": 100.5}}`, true},
		{"POST", "/dids/s/ds/meta", `{"meta": {"lifetime": null, "own": 1}}`, false},
		{"POST", "/dids/bulkdidsmeta", `{"dids": [{"scope": "s", "name": "ds", "meta": {"lifetime": 5}}]}`, true},
	} {
		ts.Do(step.method, step.path, step.body).Want(t, 201, "")
		require.Equal(t, step.ends, expires("ds") != nil, "%s %s %s", step.method, step.path, step.body)
	}
	gone := ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	require.Len(t, gone.Header().Values("Set-Cookie"), 1)
	require.Contains(t, gone.Header().Get("Set-Cookie"), fmt.Sprintf(":%d;", ts.Store.AppliedIndex()), "of the command that ended it")
	ts.playDIDs(t, []didStep{
		{"GET", "/dids/s/ds", "", 404, "DataIdentifierNotFound"},
		{"GET", "/dids/s/ds/meta", "", 404, "DataIdentifierNotFound"},
		{"GET", "/dids/s/f0", "", 200, ""},
		{"POST", "/dids/s/f0/meta/lifetime", `{"value": -1}`, 201, ""},
		{"GET", "/dids/s/f0", "", 200, ""},
	})
	require.Nil(t, expires("f0"))
	require.Empty(t, ts.Do("GET", "/dids/s/cont/dids", "").Want(t, 200, "").Lines(t))
	require.Empty(t, ts.Do("GET", "/dids/s/f0/parents", "").Want(t, 200, "").Lines(t))

	ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`).Want(t, 201, "")
	require.Equal(t, []string{"ds"}, didColumn(t, ts.Do("GET", "/dids/s/cont/dids", ""), "name"))
	require.Nil(t, expires("ds"))
	require.Equal(t, 1.0, ts.Do("GET", "/dids/s/ds/meta?plugin=JSON", "").Want(t, 200, "").Value(t).(map[string]any)["own"])
}

// Each request that sets a lifetime in the past has expired the DID when it returns.
func TestLifetimesThatAreOver(t *testing.T) {
	ts := lifetimeServer(t)
	for i, step := range []struct{ method, path, body string }{
		{"POST", "/dids/s/n0", `{"type":"DATASET","lifetime":-1}`},
		{"POST", "/dids", `[{"scope":"s","name":"n1","type":"DATASET","lifetime":-0.5},{"scope":"s","name":"other","type":"DATASET"}]`},
		{"POST", "/dids/s/n2", `{"type":"CONTAINER","meta":{"lifetime":"-5"}}`},
		{"POST", "/dids/s/n3", `{"type":"CONTAINER","meta":{"lifetime":0}}`},
	} {
		ts.Do(step.method, step.path, step.body).Want(t, 201, "")
		ts.Do("GET", fmt.Sprintf("/dids/s/n%d", i), "").Want(t, 404, "DataIdentifierNotFound")
	}
	ts.Do("POST", "/dids/s/n4", `{"type":"DATASET","lifetime":0}`).Want(t, 201, "") // none, as in Rucio
	ts.Do("PUT", "/dids/s/n4/meta", `{"meta": {"lifetime": -2}}`).Want(t, 201, "")
	ts.Do("GET", "/dids/s/n4", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("POST", "/dids/bulkdidsmeta", `{"dids": [{"scope": "s", "name": "other", "meta": {"lifetime": -1}}]}`).Want(t, 201, "")
	ts.Do("GET", "/dids/s/other", "").Want(t, 404, "DataIdentifierNotFound")
}

func TestResurrectRefusals(t *testing.T) {
	ts := lifetimeServer(t)
	never := ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"never"}]`).Want(t, 404, "DataIdentifierNotFound")
	require.Contains(t, never.Body.String(), "Deleted Data identifier 's:never' not found")
	ts.Do("POST", "/dids/s/ds", `{"type":"DATASET","lifetime":-1}`).Want(t, 201, "")
	ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`, apitest.As("alice")).Want(t, 401, "AccessDenied")
	ts.Do("POST", "/dids/s/ds", `{"type":"DATASET"}`).Want(t, 201, "")
	ts.playDIDs(t, []didStep{
		{"POST", "/dids/resurrect", `[]`, 201, ""},
		{"POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`, 409, "DataIdentifierAlreadyExists"},
		{"POST", "/dids/resurrect", `[{"scope":"none","name":"ds"}]`, 404, "DataIdentifierNotFound"},
	})
	for _, body := range []string{
		"", `{`, `{}`, `"s:ds"`, `["s:ds"]`, `[null]`, `[{"scope":"s"}]`, `[{"name":"n"}]`, `[{"scope":1,"name":"n"}]`,
		`[{"scope":"s","name":""}]`, `[{"scope":"s","name":null}]`, `[{"scope":"s","name":"a b"}]`,
	} {
		got := ts.Do("POST", "/dids/resurrect", body)
		require.GreaterOrEqual(t, got.Code, 400, body)
		require.Less(t, got.Code, 500, "%s: %s", body, got.Body)
	}
	for _, value := range []string{`"soon"`, `1e99`, `{}`, `[]`, `"NaN"`} {
		got := ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": `+value+`}`)
		require.GreaterOrEqual(t, got.Code, 400, value)
		require.Less(t, got.Code, 500, "%s: %s", value, got.Body)
	}
	ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": -1}`, apitest.As("bob")).Want(t, 401, "AccessDenied")
	ts.Do("GET", "/dids/s/ds", "").Want(t, 200, "")
}

// largeDataset makes a dataset of that many files in scope s.
func (ts *testServer) largeDataset(name string, files int) {
	ts.T.Helper()
	add, names := &command.AddReplicas{Rse: "ONE"}, make([]string, files)
	for i := range names {
		file := fmt.Sprintf("large%04d", i)
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: file, Bytes: 1})
		names[i] = `{"scope":"s","name":"` + file + `"}`
	}
	ts.Command(command.TypeAddReplicas, add)
	ts.Do("POST", "/dids/s/"+name, `{"type":"DATASET","dids":[`+strings.Join(names, ",")+`]}`).Want(ts.T, 201, "")
}

// A large dataset goes, and comes back, by several commands within one request.
func TestLargeDatasetsEndWithinTheRequest(t *testing.T) {
	ts := lifetimeServer(t)
	const files = 2*dids.WorkStep + 1
	ts.largeDataset("ds", files)
	ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	ts.Do("GET", "/dids/s/ds", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("POST", "/dids/s/ds", `{"type":"DATASET"}`).Want(t, 409, "DataIdentifierAlreadyExists")
	ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`).Want(t, 201, "")
	require.Len(t, ts.Do("GET", "/dids/s/ds/dids", "").Want(t, 200, "").Lines(t), files)
}

// Without a leader for what follows, the lifetime is set all the same.
func TestLifetimesWhoseEndCannotBeProposed(t *testing.T) {
	ts := lifetimeServer(t)
	ts.Do("POST", "/dids/s/ds", `{"type":"DATASET"}`).Want(t, 201, "")
	ts.Store.Lost = command.TypeExpireDIDs
	ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	require.Contains(t, ts.Logs.String(), "the leader will finish this")
}

// A large dataset whose return breaks off in the middle is not said to be back; asking again
// finishes it.
func TestInterruptedResurrectionIsResumed(t *testing.T) {
	ts := lifetimeServer(t)
	ts.largeDataset("ds", 2*dids.WorkStep)
	ts.Do("POST", "/dids/s/ds/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	ts.Store.Lost = command.TypeExpireDIDs
	ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`).Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/dids/s/ds", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Store.Lost = 0
	ts.Do("POST", "/dids/resurrect", `[{"scope":"s","name":"ds"}]`).Want(t, 201, "")
	require.Len(t, ts.Do("GET", "/dids/s/ds/dids", "").Want(t, 200, "").Lines(t), 2*dids.WorkStep)
}
