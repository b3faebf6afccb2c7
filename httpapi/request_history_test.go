package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// copiedServer has f0 at ONE and, after two tries, at TWO.
func copiedServer(t *testing.T) *testServer {
	t.Helper()
	ts := moverServer(t)
	job := leased(t, ts, "/transfers/lease", "")[0]
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "failed", "reason": "no route", "cause": "refused"`)+`]}`).Want(t, 200, "")
	ts.Do("PUT", "/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "f0", "state": "A"}]}`).Want(t, 200, "")
	return ts
}

func TestHistoryOfRequests(t *testing.T) {
	ts := copiedServer(t)
	last := ts.Do("GET", "/requests/history/s/f0/TWO", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "DONE", last["state"])
	require.Equal(t, "ONE", last["source_rse"])
	require.Equal(t, "root", last["account"])
	ts.Do("GET", "/requests/history/s/f0/ONE", "").Want(t, 404, "RequestNotFound")
	ts.Do("GET", "/requests/history/none/f0/TWO", "").Want(t, 404, "RequestNotFound")
	ts.Do("GET", "/requests/history/s/f0/NONE", "").Want(t, 404, "RSENotFound")

	list := func(query string) (states string) {
		for _, line := range ts.Do("GET", "/requests/history/list?src_rse=ONE&dst_rse=TWO&request_states="+query, "").Want(t, 200, "").Lines(t) {
			states += line.(map[string]any)["state"].(string)[:1]
		}
		return states
	}
	for query, want := range map[string]string{
		"D": "D", "F": "F", "D,F": "FD", "Q,S": "", "D,F&limit=1": "F", "D,F&offset=1": "D", "D,F&offset=2": "", "D,F&limit=0": "FD",
		"D,F&latest=true": "DF", "D,F&latest=true&limit=1": "D", "F&latest=true": "F",
	} {
		require.Equal(t, want, list(query), query)
	}
	ts.Do("GET", "/requests/history/list?src_rse=ONE&dst_rse=TWO&request_states=D&offset=x", "").Want(t, 400, "Invalid")
}

func TestTransferReports(t *testing.T) {
	ts := moverServer(t)
	body := func(path string) string { return ts.Do("GET", path, "").Want(t, 200, "").Body.String() }
	const day = `"files": 0, "bytes": 0, "failures": {}`
	waiting := ts.Do("GET", "/reports/transfers", "").Want(t, 200, "").Lines(t)
	require.Len(t, waiting, 1)
	require.NotNil(t, waiting[0].(map[string]any)["waiting_since"])
	require.Empty(t, body("/reports/links"))

	job := leased(t, ts, "/transfers/lease", "")[0]
	require.Contains(t, body("/reports/transfers"), `{"rse": "TWO", "waiting": 0, "running": 1, "failed": 0, "waiting_since": null, `+day)
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "failed", "reason": "no route", "cause": "refused"`)+`]}`).Want(t, 200, "")
	const failed = `"files": 0, "bytes": 0, "failures": {"refused": 1}}` + "\n"
	require.Equal(t, `{"rse": "TWO", "waiting": 0, "running": 0, "failed": 1, "waiting_since": null, `+failed, body("/reports/transfers"))
	require.Equal(t, `{"source": "ONE", "destination": "TWO", `+failed, body("/reports/links"))
	require.Empty(t, body("/reports/transfers?rse_expression=ONE"))
	ts.Do("GET", "/reports/transfers?rse_expression=NONE", "").Want(t, 400, "InvalidRSEExpression")

	page := body("/metrics")
	for _, line := range []string{
		`dapple_transfer_requests{rse="TWO",state="failed"} 1`, `dapple_transfer_requests{rse="TWO",state="running"} 0`,
		`dapple_transfer_failures_total{cause="refused",rse="TWO"} 1`, `dapple_transfer_failures_total{cause="stalled",rse="TWO"} 0`,
		`dapple_transfer_oldest_waiting_seconds{rse="TWO"} `, `dapple_transfer_copies_total{rse="TWO"} 0`,
		`dapple_transfer_failures_total{cause="refused",rse="ONE"} 0`, // before the first copy to it
	} {
		require.Contains(t, page, line)
	}
	require.NotContains(t, page, "dapple_transfer_link")
}

// The next page of a report comes although its counters have changed meanwhile.
func TestPagesOfTransferReports(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/rses/THREE", "{}").Want(t, 201, "")
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "THREE", Bytes: -1})
	want := func(file string) {
		ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "`+file+`"}], "account": null, "copies": 2, "rse_expression": "TWO|THREE"}`).Want(t, 201, "")
	}
	want("f0")
	first := ts.Do("GET", "/reports/transfers?page_size=1", "").Want(t, 200, "")
	want("f1")
	second := ts.Do("GET", "/reports/transfers?page_size=1&after="+first.Header().Get(edge.HeaderNext), "").Want(t, 200, "")
	names := []any{}
	for _, line := range append(first.Lines(t), second.Lines(t)...) {
		names = append(names, line.(map[string]any)["rse"])
	}
	require.ElementsMatch(t, []any{"TWO", "THREE"}, names)
}

func TestMetricsOfLinks(t *testing.T) {
	ts := moverServer(t)
	job := leased(t, ts, "/transfers/lease", "")[0]
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, job, `, "outcome": "done", "source": "ONE"`)+`]}`).Want(t, 200, "")
	page := ts.Do("GET", "/metrics", "").Want(t, 200, "").Body.String()
	require.Regexp(t, `dapple_transfer_link_day_bytes{destination="TWO",source="ONE"} [1-9]`, page)
	require.Contains(t, page, `dapple_transfer_link_day_failures{destination="TWO",source="ONE"} 0`)
	require.Contains(t, page, `dapple_transfer_copies_total{rse="TWO"} 1`)
}

func TestMetricsOfRequests(t *testing.T) {
	ts := copiedServer(t)
	ts.Do("POST", "/rses/TWO/distances/ONE", `{"distance": 7}`).Want(t, 201, "")
	ts.Do("POST", "/rses/ONE/attr/site", `{"value": "X"}`).Want(t, 201, "")
	links := func(query string) []any { return ts.Do("GET", "/requests/metrics"+query, "").Want(t, 200, "").Lines(t) }

	all := links("")
	require.Len(t, all, 2, "the link with copies and the one with a distance")
	busy := all[0].(map[string]any)
	require.Equal(t, "ONE", busy["src_rse"])
	require.Equal(t, 1.0, busy["files"].(map[string]any)["done-total-1h"])
	require.Equal(t, 1.0, busy["files"].(map[string]any)["failed-total-6h"])
	require.Equal(t, map[string]any{"src_rse": "TWO", "dst_rse": "ONE", "distance": 7.0}, all[1])
	require.Len(t, links("?src_rse=TWO"), 1)
	require.Empty(t, links("?src_rse=TWO&dst_rse=TWO"))
	require.NotContains(t, links("?activity=Staging")[0], "files")
	require.Equal(t, "X", links("?group_by_rse_attribute=site")[0].(map[string]any)["dst_rse"])

	object := ts.Do("GET", "/requests/metrics?format=panda&group_by_rse_attribute=site", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Len(t, object, 2)
	require.Equal(t, 7.0, object["UNKNOWN:X"].(map[string]any)["distance"])
	require.True(t, strings.HasPrefix(ts.Do("GET", "/requests/metrics?format=panda&src_rse=ONE&dst_rse=ONE", "").Want(t, 200, "").Body.String(), "{}"))
	ts.Do("GET", "/requests/metrics?src_rse=NONE", "").Want(t, 404, "RSENotFound")
}
