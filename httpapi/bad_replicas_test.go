package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestDeclareBad(t *testing.T) {
	ts := newReplicaServer(t)
	for _, path := range []string{"/replicas/bad", "/replicas/badreplicas", "/replicas/bad/"} {
		ts.Do("POST", path, `{"replicas": ["`+pfnA1+`"], "reason": "r", "force": true}`).Want(t, 201, "")
	}
	got := ts.Do("POST", "/replicas/bad", `{"pfns": ["`+pfnA1+`"], "reason": null}`).Want(t, 201, "")
	require.Equal(t, "application/json", got.Header().Get("Content-Type"))
	require.Equal(t, map[string]any{"ONE": []any{"s:a Already declared"}}, got.Value(t))
	got = ts.Do("POST", "/replicas/bad", `{"replicas": [{"scope": "s", "name": "no", "rse": "TWO"}, {"scope": "s", "name": "dir/b", "rse": "ONE"}]}`)
	require.Equal(t, map[string]any{"TWO": []any{"(s, 'no') Unknown replica"}}, got.Want(t, 201, "").Value(t))
	require.Equal(t, map[string]any{}, ts.Do("POST", "/replicas/bad", `{"replicas": []}`).Want(t, 201, "").Value(t))

	for body, want := range map[string]struct {
		status int
		class  string
	}{
		`{"replicas": ["` + pfnA1 + `", {"scope": "s", "name": "a", "rse": "ONE"}]}`: {400, "InvalidType"},
		`{"replicas": [7]}`:                                                 {400, "InvalidType"},
		`{"replicas": [{"scope": "s", "name": "a"}]}`:                       {400, "InvalidType"},
		`{"replicas": [{"scope": "s", "name": 7, "rse": "ONE"}]}`:           {400, "InvalidObject"},
		`{"replicas": "` + pfnA1 + `"}`:                                     {400, "InvalidObject"},
		`{"replicas": null}`:                                                {400, "InvalidObject"},
		`{"replicas": ["` + pfnA1 + `"], "reason": 7}`:                      {400, "InvalidObject"},
		`{"replicas": ["` + pfnA1 + `", "` + pfnA2 + `"]}`:                  {400, "InvalidType"},
		`{"replicas": ["davs://nowhere.example:443/x"]}`:                    {404, "ReplicaNotFound"},
		`{"replicas": [{"scope": "s", "name": "a", "rse": "NO"}]}`:          {404, "RSENotFound"},
		`{"replicas": [{"scope": "s", "name": "a", "rse_id": "nonsense"}]}`: {404, "RSENotFound"},
		`{"replicas": [`: {400, "ValueError"},
	} {
		ts.Do("POST", "/replicas/bad", body).Want(t, want.status, want.class)
	}
	ts.Do("POST", "/replicas/bad", `{"replicas": ["`+pfnA2+`"]}`, apitest.As("joe")).Want(t, 401, "AccessDenied")

	got = ts.Do("POST", "/replicas/bad/dids", `{"rse": "TWO", "dids": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "no"}], "reason": "r", "expires_at": null}`)
	require.Equal(t, []any{"s:no Unknown replica"}, got.Want(t, 201, "").Value(t))
	require.Equal(t, []any{"s:a Already declared"}, ts.Do("POST", "/replicas/bad/dids", `{"rse": "TWO", "dids": [{"scope": "s", "name": "a"}]}`).Want(t, 201, "").Value(t))
	ts.Do("POST", "/replicas/bad/dids", `{"rse": "NO", "dids": [{"scope": "s", "name": "a"}]}`).Want(t, 404, "RSENotFound")
	ts.Do("POST", "/replicas/bad/dids", `{"dids": []}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/replicas/bad/dids", `{"rse": "TWO", "dids": [], "expires_at": "soon"}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/replicas/bad/dids", `{"rse": "TWO", "dids": [{"scope": "s", "name": "a"}]}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// A reason is cut to the length that there is room for in Rucio.
func TestLongReasonsAreCut(t *testing.T) {
	ts, declared := newReplicaServer(t), 0
	for path, body := range map[string]string{
		"/replicas/suspicious": `{"pfns": ["` + pfnA1 + `"], "reason": "%s"}`,
		"/replicas/bad":        `{"replicas": ["` + pfnA1 + `"], "reason": "%s"}`,
		"/replicas/bad/dids":   `{"rse": "TWO", "dids": [{"scope": "s", "name": "a"}], "reason": "%s"}`,
		"/replicas/bad/pfns":   `{"pfns": ["` + pfnA1 + `"], "state": "BAD", "reason": "%s"}`,
	} {
		ts.Do("POST", path, fmt.Sprintf(body, strings.Repeat("é", 300))).Want(t, 201, "")
	}
	for _, state := range []string{"B", "S"} {
		for _, line := range ts.Do("GET", "/replicas/bad/states?long=true&state="+state, "").Want(t, 200, "").Lines(t) {
			require.Equal(t, strings.Repeat("é", 255), line.(map[string]any)["reason"])
			declared++
		}
	}
	require.GreaterOrEqual(t, declared, 2)
}

func TestListBad(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas/bad", `{"replicas": [{"scope": "s", "name": "a", "rse": "ONE"}, {"scope": "s", "name": "a", "rse": "TWO"}], "reason": "r"}`).Want(t, 201, "")
	ts.Do("PUT", "/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "a", "state": "A"}]}`).Want(t, 200, "")
	count := func(query string) int {
		return len(ts.Do("GET", "/replicas/bad/states"+query, "").Want(t, 200, "").Lines(t))
	}
	for query, want := range map[string]int{
		"": 2, "?state=B": 1, "?state=R": 1, "?state=S": 0, "?rse=ONE": 1, "?scope=s&name=a": 2, "?scope=s&name=dir/b": 0, "?state=B&rse=TWO": 0, "?limit=1": 1, "?limit=0": 2,
		"?state=BAD": 1, "?state=RECOVERED": 1, "?state=DELETED": 0, "?state=TEMPORARY_UNAVAILABLE": 0,
		"?younger_than=2100-01-01T00:00:00.000000": 0, "?older_than=2100-01-01T00:00:00.000000": 2, "?younger_than=2001-01-01T00:00:00.0": 2,
	} {
		require.Equal(t, want, count(query), query)
	}
	row := ts.Do("GET", "/replicas/bad/states?state=B", "").Lines(t)[0].(map[string]any)
	require.Equal(t, "BAD", row["state"])
	require.Equal(t, "Thu, 01 Jan 2026 10:00:00 UTC", row["created_at"])
	require.ElementsMatch(t, []string{"scope", "name", "rse", "rse_id", "state", "created_at", "updated_at"}, keysOf(row))
	row = ts.Do("GET", "/replicas/bad/states?state=B&long=true", "").Lines(t)[0].(map[string]any)
	require.Equal(t, []any{"root", "r", nil}, []any{row["account"], row["reason"], row["expires_at"]})
	ts.Do("GET", "/replicas/bad/states?name=a", "").Want(t, 400, "ValueError")
	require.Equal(t, []any{pfnA1}, ts.Do("GET", "/replicas/bad/states?rse=ONE&list_pfns=True", "").Want(t, 200, "").Lines(t))
	require.ElementsMatch(t, []any{pfnA1, pfnA2}, ts.Do("GET", "/replicas/bad/states?list_pfns=True", "").Want(t, 200, "").Lines(t))

	require.Equal(t, "RSENotFound", ts.Do("GET", "/replicas/bad/states?rse=NO", "").Want(t, 404, "RSENotFound").Class())
	for _, query := range []string{"?state=X", "?state=bad", "?state=", "?limit=x", "?younger_than=soon", "?older_than=soon"} {
		ts.Do("GET", "/replicas/bad/states"+query, "").Want(t, 400, "ValueError")
	}

	got := ts.Do("GET", "/replicas/bad/summary?rse_expression=ONE", "").Want(t, 200, "").Lines(t)
	require.Len(t, got, 1)
	summary := got[0].(map[string]any)
	require.Len(t, summary["rse_id"], 32)
	delete(summary, "rse_id")
	require.Equal(t, map[string]any{"BAD": 1.0, "rse": "ONE", "reason": "r", "created_at": "Thu, 01 Jan 2026 00:00:00 UTC"}, summary)
	require.Len(t, ts.Do("GET", "/replicas/bad/summary", "").Want(t, 200, "").Lines(t), 2)
	require.Empty(t, ts.Do("GET", "/replicas/bad/summary?from_date=2100-01-01", "").Want(t, 200, "").Lines(t))
	require.Empty(t, ts.Do("GET", "/replicas/bad/summary?to_date=2001-01-01", "").Want(t, 200, "").Lines(t))
	ts.Do("GET", "/replicas/bad/summary?rse_expression=NO", "").Want(t, 400, "InvalidRSEExpression")
	ts.Do("GET", "/replicas/bad/summary?from_date=soon", "").Want(t, 400, "ValueError")
}

func keysOf(m map[string]any) []string {
	var keys []string
	for key := range m {
		keys = append(keys, key)
	}
	return keys
}

func TestSuspicious(t *testing.T) {
	ts := newReplicaServer(t)
	require.Equal(t, []any{}, ts.Do("GET", "/replicas/suspicious", "").Want(t, 200, "").Value(t))
	for range 2 {
		ts.Do("POST", "/replicas/suspicious", `{"pfns": ["`+pfnA1+`", "`+pfnA1+`"], "reason": "r"}`, apitest.As("joe")).Want(t, 201, "")
	}
	got := ts.Do("POST", "/replicas/suspicious", `{"pfns": ["davs://nowhere.example:443/x"]}`).Want(t, 201, "")
	require.Equal(t, map[string]any{"unknown": []any{"davs://nowhere.example:443/x"}}, got.Value(t))
	require.Equal(t, map[string]any{}, ts.Do("POST", "/replicas/suspicious", `{}`).Want(t, 201, "").Value(t))
	ts.Do("POST", "/replicas/suspicious", `{"pfns": [{"scope": "s", "name": "dir/b", "rse": "ONE"}]}`).Want(t, 201, "")

	list := ts.Do("GET", "/replicas/suspicious/", "").Want(t, 200, "").Value(t).([]any)
	require.Len(t, list, 2)
	first := list[0].(map[string]any)
	require.ElementsMatch(t, []string{"scope", "name", "rse", "rse_id", "cnt", "created_at"}, keysOf(first))
	require.Equal(t, 2.0, first["cnt"])
	require.Len(t, ts.Do("GET", "/replicas/suspicious?nattempts=1&rse_expression=ONE&younger_than=2001-01-01T00:00:00", "").Value(t), 1)
	require.Empty(t, ts.Do("GET", "/replicas/suspicious?younger_than=2100-01-01T00:00:00", "").Want(t, 200, "").Value(t))
	ts.Do("GET", "/replicas/suspicious?rse_expression=NO", "").Want(t, 400, "InvalidRSEExpression")
	ts.Do("GET", "/replicas/suspicious?nattempts=x", "").Want(t, 400, "ValueError")
	ts.Do("GET", "/replicas/suspicious?younger_than=soon", "").Want(t, 400, "ValueError")
}

// Clients cannot say in the words of a mover that a replica was read and is damaged: that would never expire.
func TestReportsAreNoProofOfDamage(t *testing.T) {
	ts := newReplicaServer(t)
	reason := did.OnlyCopy + did.OnlyCopy + "odd"
	ts.Do("POST", "/replicas/suspicious", `{"pfns": ["`+pfnA1+`"], "reason": "`+reason+`"}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/bad/pfns", `{"pfns": ["`+pfnA1+`"], "reason": "`+reason+`", "state": "SUSPICIOUS"}`).Want(t, 201, "")
	reports, err := kv.Collect(did.Declarations(ts.Store.Tx, []byte{kv.TableBadReplica}))
	require.NoError(t, err)
	require.Len(t, reports, 2)
	for _, report := range reports {
		require.Equal(t, "odd", report.Reason)
	}
}

func TestDeclareBadPFNs(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas/bad/pfns", `{"pfns": ["`+pfnA1+`"], "reason": "r", "state": "BAD", "expires_at": null}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/bad/pfns", `{"pfns": ["`+pfnA2+`"], "reason": "r", "state": "TEMPORARY_UNAVAILABLE", "expires_at": "2026-01-02T10:00:00.000000"}`).Want(t, 201, "")
	require.Equal(t, map[string][]string{"a": {}}, ts.pfns(`{"dids": [{"scope": "s", "name": "a"}]}`))
	for body, class := range map[string]string{
		`{"pfns": ["` + pfnA1 + `"]}`:                                                                               "KeyError",
		`{"pfns": ["` + pfnA1 + `"], "state": null}`:                                                                "InvalidObject",
		`{"pfns": ["` + pfnA1 + `"], "state": "R"}`:                                                                 "ValueError",
		`{"pfns": ["` + pfnA1 + `"], "state": "RECOVERED"}`:                                                         "ValueError",
		`{"pfns": ["` + pfnA1 + `"], "state": "TEMPORARY_UNAVAILABLE"}`:                                             "InputValidationError",
		`{"pfns": ["` + pfnA1 + `"], "state": "TEMPORARY_UNAVAILABLE", "expires_at": "2100-01-01T00:00:00.000000"}`: "InputValidationError",
		`{"pfns": ["` + pfnA1 + `"], "state": "BAD", "expires_at": "2026-01-02T10:00:00.000000"}`:                   "InputValidationError",
		`{"pfns": ["` + pfnA1 + `"], "state": "BAD", "expires_at": "soon"}`:                                         "ValueError",
		`{"pfns": [7], "state": "BAD"}`:                                                                             "InvalidObject",
		`{"pfns": "x", "state": "BAD"}`:                                                                             "InvalidObject",
		`{"pfns": ["nonsense"], "state": "BAD"}`:                                                                    "InvalidPath",
	} {
		ts.Do("POST", "/replicas/bad/pfns", body).Want(t, 400, class)
	}
	ts.Do("POST", "/replicas/bad/pfns", `{"pfns": ["`+pfnA1+`"], "state": "BAD"}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
}

func TestTombstonesAndQuarantine(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "name": "a", "rse": "ONE"}]}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/tombstone", `{}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "name": "no", "rse": "ONE"}]}`).Want(t, 404, "ReplicaNotFound")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "name": "a", "rse": "NO"}]}`).Want(t, 404, "RSENotFound")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "rse": "NO"}]}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [7]}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas/tombstone", `{"replicas": [{"scope": "s", "name": "a", "rse": "ONE"}]}`, apitest.As("joe")).Want(t, 401, "AccessDenied")

	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{"path": "/dark"}, {"path": "/d2", "scope": "s", "name": "x", "bytes": 4}]}`).Want(t, 200, "")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "NO", "replicas": []}`).Want(t, 200, "")
	ts.Do("POST", "/replicas/quarantine", `{"replicas": [{"path": "/dark"}]}`).Want(t, 400, "InputValidationError")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "rse_id": "x", "replicas": [{"path": "/dark"}]}`).Want(t, 400, "InputValidationError")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{}]}`).Want(t, 400, "InputValidationError")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{"path": 7}]}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{"path": "/x", "bytes": -1}]}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "NO", "replicas": [{"path": "/dark"}]}`).Want(t, 404, "RSENotFound")

	dark := ts.Do("GET", "/replicas/quarantine?rse=ONE", "").Want(t, 200, "").Lines(t)
	require.Len(t, dark, 2)
	first := dark[0].(map[string]any)
	require.NotEmpty(t, first["created_at"])
	delete(first, "created_at")
	require.Equal(t, map[string]any{
		"rse": "ONE", "path": "/d2", "scope": "s", "name": "x", "bytes": 4.0, "pfns": []any{}, // no protocol of ONE deletes
	}, first)
	require.Empty(t, ts.Do("GET", "/replicas/quarantine?rse=ONE&older_than=2000-01-01", "").Want(t, 200, "").Lines(t))
	ts.Do("POST", "/rses/KEEP", `{}`).Want(t, 201, "")
	ts.Do("POST", "/rses/KEEP/protocols/davs", `{"hostname": "k.example", "port": 443, "prefix": "/x", "impl": "x", "domains": {"wan": {"delete": 1}}}`).Want(t, 201, "")
	ts.Do("POST", "/rses/KEEP/attr/keep_last_copies", `{"value": true}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/quarantine", `{"rse": "KEEP", "replicas": [{"path": "/dark"}]}`).Want(t, 200, "")
	for query, hasPFNs := range map[string]bool{"": true, "&older_than=2200-01-01": false, "&older_than=2200-01-01&keeps_last_copies=true": true} {
		line := ts.Do("GET", "/replicas/quarantine?rse=KEEP"+query, "").Want(t, 200, "").Lines(t)[0].(map[string]any)
		require.Equal(t, hasPFNs, len(line["pfns"].([]any)) > 0, query)
	}
	ts.Do("GET", "/replicas/quarantine?rse=ONE", "", apitest.As("joe")).Want(t, 401, "AccessDenied")
	ts.Do("GET", "/replicas/quarantine", "").Want(t, 404, "RSENotFound")
	ts.Do("GET", "/replicas/quarantine?rse=ONE&older_than=x", "").Want(t, 400, "ValueError")
	ts.Do("DELETE", "/replicas/quarantine", `{"rse": "ONE", "replicas": [{"path": "/d2"}, {"path": "/no"}]}`).Want(t, 200, "")
	require.Len(t, ts.Do("GET", "/replicas/quarantine?rse=ONE", "").Want(t, 200, "").Lines(t), 1)
	ts.Do("DELETE", "/replicas/quarantine", `{"rse": "ONE"}`).Want(t, 400, "KeyError")
	ts.Do("DELETE", "/replicas/quarantine", `{"replicas": []}`).Want(t, 400, "KeyError")
	ts.Do("DELETE", "/replicas/quarantine", `{"rse": "NO", "replicas": [{"path": "/d2"}]}`).Want(t, 404, "RSENotFound")
}

func TestDatasetReplicas(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/dids/s/ds", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/ds/dids", `{"dids": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "dir/b"}]}`).Want(t, 201, "")
	for _, target := range []string{"/replicas/s/ds/datasets", "/replicas/s/ds/datasets?deep=True", "/replicas/s/ds/datasets/"} {
		got := ts.Do("GET", target, "").Want(t, 200, "").Lines(t)
		require.Len(t, got, 2, target)
		one := got[0].(map[string]any)
		require.ElementsMatch(t, []string{
			"scope", "name", "rse", "rse_id", "available_bytes", "available_length", "created_at", "updated_at", "accessed_at", "length", "bytes", "state",
		}, keysOf(one))
		require.Equal(t, []any{"ONE", 11.0, 2.0, 11.0, 2.0, "AVAILABLE"},
			[]any{one["rse"], one["bytes"], one["length"], one["available_bytes"], one["available_length"], one["state"]})
		two := got[1].(map[string]any)
		require.Equal(t, []any{"TWO", 5.0, "UNAVAILABLE"}, []any{two["rse"], two["available_bytes"], two["state"]})
	}
	require.Empty(t, ts.Do("GET", "/replicas/s/no/datasets", "").Want(t, 200, "").Lines(t))
	require.Len(t, ts.Do("POST", "/replicas/datasets_bulk", `{"dids": [{"scope": "s", "name": "ds"}, {"scope": "s", "name": "no"}]}`).Want(t, 200, "").Lines(t), 2)
	ts.Do("POST", "/replicas/datasets_bulk", `{"dids": []}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/replicas/datasets_bulk", `{}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/replicas/datasets_bulk", `{"dids": [{"scope": "s"}]}`).Want(t, 400, "InvalidObject")
	require.Len(t, ts.Do("GET", "/replicas/rse/ONE", "").Want(t, 200, "").Lines(t), 1)
	ts.Do("GET", "/replicas/rse/NO", "").Want(t, 404, "RSENotFound")
	// A name may look like a part of the API.
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "x/datasets", "bytes": 1}]}`).Want(t, 201, "")
	ts.Do("GET", "/replicas/s/x%2Fdatasets", "").Want(t, 200, "")
}

// TestOnePFNAtTwoRSEs lists and declares replicas whose RSEs share a prefix, deterministic and not.
func TestOnePFNAtTwoRSEs(t *testing.T) {
	ts := newReplicaServer(t)
	protocol := `{"hostname": "shared.example", "port": 443, "prefix": "/dav", "impl": "rucio.rse.protocols.gfal.Default",
		"domains": {"lan": {"read": 1, "write": 1}, "wan": {"read": %d, "write": 1}}}`
	for i, rse := range []string{"Z", "Y"} {
		ts.Do("POST", "/rses/DET_"+rse, "{}").Want(t, 201, "")
		ts.Do("POST", "/rses/ND_"+rse, `{"deterministic": false}`).Want(t, 201, "")
		for _, name := range []string{"DET_" + rse, "ND_" + rse} {
			ts.Do("POST", "/rses/"+name+"/protocols/davs", fmt.Sprintf(protocol, 1)).Want(t, 201, "")
		}
		ts.Do("POST", "/replicas", fmt.Sprintf(`{"rse":"DET_%s","files":[{"scope":"s","name":"det","bytes":1}]}`, rse)).Want(t, 201, "")
		ts.Do("POST", "/replicas", fmt.Sprintf(`{"rse":"ND_%s","files":[{"scope":"s","name":"nd","bytes":1,"pfn":"davs://shared.example:443/dav/x/nd"},
			{"scope":"s","name":"own%d","bytes":1,"pfn":"davs://shared.example:443/dav/x/own%[2]d"},
			{"scope":"s","name":"other%[2]d","bytes":1,"pfn":"davs://shared.example:443/dav/x/other"}]}`, rse, i)).Want(t, 201, "")
	}
	line := func(path string) string {
		t.Helper()
		return ts.Do("GET", path, "").Want(t, 200, "").Body.String()
	}
	for name, rses := range map[string][2]string{"det": {"DET_Y", "DET_Z"}, "nd": {"ND_Y", "ND_Z"}} {
		listed := ts.Do("GET", "/replicas/s/"+name, "").Want(t, 200, "").Lines(t)[0].(map[string]any)
		pfns := listed["pfns"].(map[string]any)
		require.Len(t, pfns, 1)
		require.Len(t, listed["rses"], 2)
		require.Len(t, listed["states"], 2)
		for pfn, entry := range pfns {
			require.Equal(t, rses[0], entry.(map[string]any)["rse"], "the first by name")
			require.Equal(t, 1, strings.Count(line("/replicas/s/"+name), `"`+pfn+`":`), "a key comes once")
			for _, order := range []string{"?sort=random", "?sort=distance", "?limit=1", "?limit=2", "?limit=0"} {
				text := line("/replicas/s/" + name + order)
				require.Equal(t, order != "?limit=0", strings.Contains(text, `"`+pfn+`":`), text)
				require.LessOrEqual(t, strings.Count(text, `"`+pfn+`":`), 1, text)
				require.Contains(t, text, `"`+rses[1]+`": ["`+pfn+`"]`)
			}
			metalink := ts.Do("GET", "/replicas/s/"+name, "", apitest.Header("Accept", edge.TypeMetalink)).Want(t, 200, "").Body.String()
			require.Equal(t, 2, strings.Count(metalink, pfn+"</url>"))

			for path, body := range map[string]string{
				"/replicas/bad":        `{"pfns":["davs://shared.example:443/dav/x/own0","` + pfn + `"],"reason":"r"}`,
				"/replicas/suspicious": `{"pfns":["davs://shared.example:443/dav/x/own0","` + pfn + `"],"reason":"r"}`,
				"/replicas/bad/pfns":   `{"pfns":["davs://shared.example:443/dav/x/own0","` + pfn + `"],"reason":"r","state":"BAD"}`,
			} {
				a := ts.Do("POST", path, body).Want(t, 409, "RucioException")
				require.Contains(t, a.Body.String(), rses[0]+", "+rses[1])
			}
			require.Empty(t, ts.Do("GET", "/replicas/bad/states", "").Lines(t))
			got := ts.Do("POST", "/replicas/dids", `{"pfns":["`+pfn+`"],"rse":null}`).Want(t, 200, "").Lines(t)
			require.Equal(t, []any{map[string]any{pfn: map[string]any{"scope": "s", "name": name}}}, got)
		}
	}
	// Two files at one PFN are no clearer; one replica is.
	ts.Do("POST", "/replicas/bad", `{"pfns":["davs://shared.example:443/dav/x/other"],"reason":"r"}`).Want(t, 409, "RucioException")
	ts.Do("POST", "/replicas/bad", `{"pfns":["davs://shared.example:443/dav/x/own1"],"reason":"r"}`).Want(t, 201, "")
	require.Len(t, ts.Do("GET", "/replicas/bad/states?scope=s", "").Lines(t), 1)
	require.Empty(t, ts.Do("GET", "/replicas/bad/states?scope=t", "").Lines(t))
	ts.Do("POST", "/replicas/bad", `{"replicas":[{"scope":"s","name":"det","rse":"DET_Z"}],"reason":"r"}`).Want(t, 201, "")
	ts.Do("DELETE", "/replicas", `{"rse":"DET_Z","files":[{"scope":"s","name":"det"}]}`).Want(t, 200, "")
	d := ts.Do("GET", "/replicas/s/det", "").Lines(t)[0].(map[string]any)
	for pfn := range d["pfns"].(map[string]any) {
		ts.Do("POST", "/replicas/bad", `{"pfns":["`+pfn+`"],"reason":"r"}`).Want(t, 201, "")
	}

	for query, status := range map[string]int{"lfn=s:nd&lfn=s:own0": 200, "lfn=s:nd&lfn=s:none": 404, "lfn=no:x": 404, "lfn=s:own1&lfn=s:nd": 404} {
		a := ts.Do("GET", "/rses/ND_Z/lfns2pfns?"+query, "")
		require.Equal(t, status, a.Code, "%s: %s", query, a.Body)
	}
	require.Contains(t, ts.Do("GET", "/rses/ND_Z/lfns2pfns?lfn=s:nd&lfn=s:none", "").Want(t, 404, "ReplicaNotFound").Body.String(), "s:none")
}
