package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// scannedBy returns the response to a GET, and how many records the scans for it have visited.
func (ts *testServer) scannedBy(target string) (body string, records int64) {
	ts.T.Helper()
	before := ts.Store.Scanned.Load()
	body = ts.Do("GET", target, "").Want(ts.T, 200, "").Body.String()
	return body, ts.Store.Scanned.Load() - before
}

// The counters of an RSE say when a scan has seen all that is there.
func TestReadsOfAnRSEEndAtItsLastReplica(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/rses/NEW", "{}").Want(t, 201, "")
	files := make([]string, 300)
	for i := range files {
		files[i] = fmt.Sprintf(`{"scope": "s", "name": "f%03d", "bytes": 1, "adler32": "0cc737eb"}`, i)
	}
	ts.Do("POST", "/dids/s/set", `{"type": "DATASET", "rse": "ONE", "dids": [`+strings.Join(files, ",")+`]}`).Want(t, 201, "")
	const dump = "/dumps/replicas?rse_expression="
	for _, target := range []string{dump + "NEW", "/verification?rse=NEW", "/replicas/rse/NEW"} {
		body, records := ts.scannedBy(target)
		require.Empty(t, body, target)
		require.Less(t, records, int64(20), target)
	}

	ts.Do("POST", "/replicas", `{"rse": "NEW", "files": [`+files[1]+","+files[3]+","+files[5]+`]}`).Want(t, 201, "")
	ts.Do("PUT", "/replicas", `{"rse": "NEW", "files": [{"scope": "s", "name": "f001", "state": "U"}]}`).Want(t, 200, "")
	body, records := ts.scannedBy("/verification?rse=NEW")
	require.Contains(t, strings.ReplaceAll(body, " ", ""), `"files":2,`)
	require.Less(t, records, int64(20))
	body, records = ts.scannedBy(dump + "NEW")
	require.Equal(t, 3, strings.Count(body, "\n"))
	require.Less(t, records, int64(20))
	body, _ = ts.scannedBy(dump + "ONE|NEW")
	require.Equal(t, 303, strings.Count(body, "\ts\tf"))

	// A dump in pages ends well if its RSE has become empty.
	next := ts.Do("GET", dump+"NEW&page_size=1", "").Want(t, 200, "").Header().Get(edge.HeaderNext)
	body, _ = ts.scannedBy(dump + "NEW&page_size=5&after=" + next)
	require.Equal(t, 2, strings.Count(body, "\n"))
	ts.Do("DELETE", "/replicas", `{"rse": "NEW", "files": [`+files[1]+","+files[3]+","+files[5]+`]}`).Want(t, 200, "")
	body, _ = ts.scannedBy(dump + "NEW&page_size=5&after=" + next)
	require.Empty(t, body)
}

func TestRulesAreReadAtMostOnceForAllSubscriptions(t *testing.T) {
	ts, _ := ruleServer(t)
	const subscriptions, rules = 10, 30
	for i := range subscriptions {
		subscribe(t, ts, fmt.Sprint("sub", i), `"lifetime": null`, 201, "")
	}
	for i := range rules {
		ts.Do("POST", fmt.Sprint("/dids/s/counted", i), `{"type": "DATASET", "rules": [{"copies": 1, "rse_expression": "ONE", "account": "root"}]}`).Want(t, 201, "")
	}
	body, records := ts.scannedBy("/subscriptions/root/rules/states")
	require.Equal(t, subscriptions, strings.Count(body, "\n"))
	require.Less(t, records, int64(rules))

	kv.PutIndexProgress(ts.Store.Tx, kv.SystemIndexes, nil, false) // as after an upgrade
	scanned, records := ts.scannedBy("/subscriptions/root/rules/states")
	require.Equal(t, body, scanned)
	require.Greater(t, records, int64(rules))
	require.Less(t, records, int64(3*rules))
}

// The record of a file names its first dataset, so the list of a scope needs no scan to leave the file out.
func TestListOfAScopeSkipsFilesByTheirHome(t *testing.T) {
	ts := newReplicaServer(t)
	files := make([]string, 100)
	for i := range files {
		files[i] = fmt.Sprintf(`{"scope": "s", "name": "f%03d", "bytes": 1, "adler32": "0cc737eb"}`, i)
	}
	for _, name := range []string{"set2", "set1"} {
		ts.Do("POST", "/dids/s/"+name, `{"type": "DATASET", "rse": "ONE", "dids": [`+strings.Join(files, ",")+`]}`).Want(t, 201, "")
	}
	body, records := ts.scannedBy("/dids/s/")
	require.NotContains(t, body, `"f0`)
	require.Less(t, records, int64(150))
}
