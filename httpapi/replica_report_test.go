package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestAddReplicasReporting(t *testing.T) {
	ts := newReplicaServer(t)
	const path = "/replicas?on_error=report"
	got := ts.Do("POST", path, `{"rse":"ONE","files":[{"scope":"s","name":"a","bytes":6},{"scope":"s","name":"new","bytes":1},{"scope":"no","name":"x","bytes":1}]}`).Want(t, 207, "")
	list := got.Value(t).([]any)
	require.Len(t, list, 3)
	first := list[0].(map[string]any)
	require.Equal(t, []any{"s", "a", 409.0, "DataIdentifierAlreadyExists"}, []any{first["scope"], first["name"], first["status"], first["ExceptionClass"]})
	require.Contains(t, first["ExceptionMessage"], "5 bytes, not 6")
	require.Equal(t, map[string]any{"scope": "s", "name": "new", "status": 201.0}, list[1])
	require.Equal(t, "ScopeNotFound", list[2].(map[string]any)["ExceptionClass"])
	ts.Do("GET", "/replicas/s/new", "").Want(t, 200, "")

	ts.Do("POST", path, `{"rse":"ONE","files":[{"scope":"s","name":"more","bytes":1}]}`).Want(t, 201, "")
	ts.Do("POST", path, `{"rse":"NO","files":[{"scope":"s","name":"more","bytes":1}]}`).Want(t, 404, "RSENotFound")
	ts.Do("POST", path, `{"rse":"ONE","files":[{"scope":"s"}]}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas?on_error=maybe", `{}`).Want(t, 400, "ValueError")
}

func TestOtherPathOverHTTP(t *testing.T) {
	ts := newReplicaServer(t)
	body := func(path string) string {
		return `{"rse":"ND","files":[{"scope":"s","name":"n","bytes":1,"pfn":"davs://nd.example:443/dav` + path + `"}]}`
	}
	ts.Do("POST", "/replicas", body("/one/n")).Want(t, 201, "")
	ts.Do("POST", "/replicas", body("/two/n")).Want(t, 409, "FileConsistencyMismatch")
	const path = "/replicas?on_error=report"
	for named, want := range map[string]map[string]any{
		"/three/n": {"scope": "s", "name": "n", "status": 201.0, "path_kept": true},
		"/one/n":   {"scope": "s", "name": "n", "status": 201.0},
	} {
		require.Equal(t, []any{want}, ts.Do("POST", path, body(named)).Want(t, 201, "").Value(t))
	}
	require.Equal(t, map[string][]string{"n": {"davs://nd.example:443/dav/one/n"}}, ts.pfns(`{"dids":[{"scope":"s","name":"n"}]}`))
}

// itemStatuses returns the status of each item of a report.
func itemStatuses(t *testing.T, report apitest.Answer) (all []float64) {
	t.Helper()
	for _, item := range report.Value(t).([]any) {
		all = append(all, item.(map[string]any)["status"].(float64))
	}
	return all
}

func TestRegistrationTellsWhatItKept(t *testing.T) {
	ts := newReplicaServer(t)
	const path = "/replicas?on_error=report"
	first := `"state": "COPYING", "meta": {"etag": "é", "shape": [1, 2], "guid": "0123456789abcdef0123456789ABCDEF"}`
	for _, c := range []struct{ rse, more, kept string }{
		{"ONE", first, ""},
		{"ONE", first, ""},
		{"ONE", `"state": "C", "meta": {"shape": [1,2], "etag": "\u00e9"}`, ""},
		{"ONE", `"meta": {}`, `, "state_kept": true`},
		{"ONE", `"state": "C", "meta": {"new": 1}`, `, "meta_kept": true`},
		{"ONE", `"state": "A", "meta": {"name": "reserved"}`, `, "state_kept": true, "meta_kept": true`},
		{"TWO", `"meta": {"etag": "other"}`, `, "meta_kept": true`},
	} {
		got := ts.Do("POST", path, fileAt(c.rse, c.more)).Want(t, 201, "")
		require.JSONEq(t, `[{"scope": "s", "name": "x", "status": 201`+c.kept+`}]`, got.Body.String(), c.more)
	}
}

func TestDeleteReplicasReporting(t *testing.T) {
	ts := newReplicaServer(t)
	const path = "/replicas?on_error=report"
	const some = `{"rse": "ONE", "files": [{"scope": "s", "name": "none"}, {"scope": "s", "name": "dir/b"}, {"scope": "s", "name": "dir/b"},
		{"scope": "s", "name": "a", "if_version": 99999}]}`
	ts.Do("DELETE", path, some, apitest.As("joe")).Want(t, 401, "AccessDenied")
	require.Equal(t, []float64{404, 200, 400, 412}, itemStatuses(t, ts.Do("DELETE", path, some).Want(t, 207, "")))
	ts.Do("GET", "/dids/s/dir/b", "").Want(t, 404, "DataIdentifierNotFound")

	const one = `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}]}`
	ts.Do("DELETE", "/replicas?on_error=skip", one).Want(t, 400, "ValueError")
	require.Equal(t, []float64{200}, itemStatuses(t, ts.Do("DELETE", path, one).Want(t, 200, "")))
	require.Equal(t, []float64{404}, itemStatuses(t, ts.Do("DELETE", path, one).Want(t, 207, "")))
	ts.Do("DELETE", path, `{"rse": "NO", "files": [{"scope": "s", "name": "a"}]}`).Want(t, 404, "RSENotFound")
}
