package httpapi

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

func TestUsageReport(t *testing.T) {
	ts := limitServer(t)
	for i, name := range []string{"ann", "phys"} {
		a, err := account.Get(ts.Store.Tx, name)
		require.NoError(t, err)
		var c limit.UsageChanges
		c.Add(a.ID, 1, 2, 100)
		c.Add(a.ID, 2, int64(i), 50) // ann has none at B
		require.NoError(t, c.Write(ts.Store.Tx, kv.Stamp{Revision: 99, Time: 1}))
	}
	ts.Do("POST", "/accounts/ann/limits/local/A", `{"bytes": -1}`).Want(t, 201, "")
	body := func(query string) string {
		return ts.Do("GET", "/reports/usage"+query, "").Want(t, 200, "").Body.String()
	}
	const ann = `{"account": "ann", "rse": "A", "files": 2, "bytes": 100, "bytes_limit": -1}` + "\n"
	const phys = `{"account": "phys", "rse": "A", "files": 2, "bytes": 100, "bytes_limit": null}` + "\n"
	const physB = `{"account": "phys", "rse": "B", "files": 1, "bytes": 50, "bytes_limit": null}` + "\n"
	require.Equal(t, ann+phys+physB, body(""))
	require.Equal(t, ann+phys, body("?rse_expression=A"))
	require.Equal(t, phys+physB, body("?account=phys"))
	require.Equal(t, ann+phys, body("?page_size=2"))
	ts.play(t, "ann", []step{
		{"GET", "/reports/usage?account=none", ``, 404, "AccountNotFound", ""},
		{"GET", "/reports/usage?rse_expression=NONE", ``, 400, "InvalidRSEExpression", ""},
	})

	// Unlocked bytes have a line also where the account has neither locks nor a quota.
	ts.Do("POST", "/rses/C", "").Want(t, 201, "")
	holder, err := account.Get(ts.Store.Tx, "ann")
	require.NoError(t, err)
	var c rse.CounterChanges
	c.AddClaims(holder.ID, 1, rse.Claims{Unlocked: 30}, 1)
	c.AddClaims(holder.ID, 2, rse.Claims{Unlocked: 4}, 1)
	c.AddClaims(holder.ID, 3, rse.Claims{Unlocked: 5}, 1)
	require.NoError(t, rse.AdjustCounters(ts.Store.Tx, kv.Stamp{Revision: 100}, &c))
	want := []string{
		`{"account": "ann", "rse": "A", "files": 2, "bytes": 100, "bytes_limit": -1, "bytes_unlocked": 30}` + "\n", phys, physB,
		`{"account": "ann", "rse": "B", "files": 0, "bytes": 50, "bytes_limit": null, "bytes_unlocked": 4}` + "\n",
		`{"account": "ann", "rse": "C", "files": 0, "bytes": 0, "bytes_limit": null, "bytes_unlocked": 5}` + "\n",
	}
	after := ""
	for _, line := range want {
		page := ts.Do("GET", "/reports/usage?page_size=1"+after, "").Want(t, 200, "")
		require.Equal(t, line, page.Body.String())
		after = "&after=" + page.Header().Get("X-Dapple-Next")
	}
	require.Equal(t, want[0]+want[3]+want[4], body("?account=ann"))
	for _, path := range []string{"/accounts/ann/usage/local", "/accounts/ann/usage/local/C", "/rses/C/accounts/usage"} {
		require.Contains(t, ts.Do("GET", path, "").Want(t, 200, "").Body.String(), `"bytes_unlocked": 5}`, path)
	}
}

// foundedServer is limitServer with root.
func foundedServer(t *testing.T) *testServer {
	t.Helper()
	ts := newTestServer(t)
	ts.Found()
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.NewestFeatureLevel})
	ts.play(t, "root", []step{
		{"POST", "/rses/A", ``, 201, "", ""},
		{"POST", "/rses/B", ``, 201, "", ""},
		{"POST", "/accounts/ann", `{"type": "USER", "email": ""}`, 201, "", ""},
	})
	t.Cleanup(func() { require.NoError(t, invariants.Check(ts.Store.Tx)) })
	return ts
}

func TestGrowthReport(t *testing.T) {
	ts := foundedServer(t)
	register := func(name string, bytes int) {
		ts.Do("POST", "/replicas", fmt.Sprintf(`{"rse": "A", "files": [{"scope": "s", "name": %q, "bytes": %d}]}`, name, bytes)).Want(t, 201, "")
	}
	ts.Do("POST", "/accounts/root/scopes/s", "").Want(t, 201, "")
	register("one", 10)
	ts.Store.Time += 7 * 24 * 3600 * 1_000_000
	register("two", 5)
	const grown = `[{"week": "2026-01-05", "files": 2, "bytes": 15, "grown_bytes": 5, "complete": true}]`
	const was = `{"week": "2025-12-29", "files": 1, "bytes": 10, "grown_bytes": 10, "complete": true}, `
	ts.play(t, "ann", []step{
		{"GET", "/reports/growth?weeks=1", ``, 200, "", grown},
		{"GET", "/reports/growth?weeks=2", ``, 200, "", "[" + was + grown[1:]},
		{"GET", "/reports/growth?weeks=1&rse_expression=A", ``, 200, "", grown},
		{"GET", "/reports/growth?weeks=1&rse_expression=B", ``, 200, "", `[{"week": "2026-01-05", "files": 0, "bytes": 0, "grown_bytes": 0, "complete": true}]`},
		{"GET", "/reports/growth?weeks=1&account=ann", ``, 200, "", `[{"week": "2026-01-05", "files": 0, "bytes": 0, "grown_bytes": 0, "complete": true}]`},
		{"GET", "/reports/growth?weeks=0", ``, 400, "ValueError", ""},
		{"GET", "/reports/growth?weeks=53", ``, 400, "ValueError", ""},
		{"GET", "/reports/growth?account=none", ``, 404, "AccountNotFound", ""},
	})
	history := ts.Do("GET", "/rses/A/usage/history?source=rucio", "").Want(t, 200, "").Lines(t)
	require.Len(t, history, 2)
	require.Equal(t, 15.0, history[0].(map[string]any)["used"], "the latest first")
	require.Equal(t, 10.0, history[1].(map[string]any)["used"])

	ts.play(t, "root", []step{ // a deleted RSE keeps its part in what was stored
		{"DELETE", "/replicas", `{"rse": "A", "files": [{"scope": "s", "name": "one"}, {"scope": "s", "name": "two"}]}`, 200, "", ""},
		{"DELETE", "/rses/A", ``, 200, "", ""},
		{"GET", "/reports/growth?weeks=2", ``, 200, "", "[" + was + `{"week": "2026-01-05", "files": 0, "bytes": 0, "grown_bytes": -10, "complete": true}]`},
	})
}

func TestMovedReport(t *testing.T) {
	ts := limitServer(t)
	ts.Do("POST", "/rses/A/attr/site", `{"value": "CERN"}`).Want(t, 201, "")
	var c transfer.TrafficChanges
	c.Add(transfer.Link{Source: 1, Destination: 2}, 10)
	c.Add(transfer.Link{Destination: 1}, 5)
	require.NoError(t, c.Write(ts.Store.Tx, kv.Stamp{Time: ts.Store.Time}))
	require.Equal(t, `{"week": "2025-12-29", "source": null, "source_site": null, "destination": "A", "destination_site": "CERN", "files": 1, "bytes": 5}
{"week": "2025-12-29", "source": "A", "source_site": "CERN", "destination": "B", "destination_site": null, "files": 1, "bytes": 10}
`, ts.Do("GET", "/reports/moved?weeks=1", "").Want(t, 200, "").Body.String())
	ts.Store.Time += 7 * 24 * 3600 * 1_000_000
	ts.Do("POST", "/rses/C", "").Want(t, 201, "")
	require.Empty(t, ts.Do("GET", "/reports/moved?weeks=1", "").Want(t, 200, "").Body.String())
	require.Len(t, ts.Do("GET", "/reports/moved", "").Want(t, 200, "").Lines(t), 2)
}

// reportServer has a container and four datasets, one of them empty.
func reportServer(t *testing.T) *testServer {
	t.Helper()
	ts := foundedServer(t)
	ts.play(t, "root", []step{
		{"POST", "/accounts/root/scopes/s", ``, 201, "", ""},
		{"POST", "/accounts/ann/scopes/t", ``, 201, "", ""},
		{"POST", "/replicas", `{"rse": "A", "files": [{"scope": "s", "name": "f1", "bytes": 1}, {"scope": "s", "name": "f2", "bytes": 2}, {"scope": "s", "name": "f4", "bytes": 4}]}`, 201, "", ""},
		{"POST", "/dids/s/a", `{"type": "DATASET", "meta": {"project": "data26", "own": 7}, "dids": [{"scope": "s", "name": "f1"}, {"scope": "s", "name": "f2"}]}`, 201, "", ""},
		{"POST", "/dids/s/b", `{"type": "DATASET", "meta": {"project": "mc26", "own": "7"}, "dids": [{"scope": "s", "name": "f4"}]}`, 201, "", ""},
		{"POST", "/dids/s/empty", `{"type": "DATASET"}`, 201, "", ""},
		{"POST", "/dids/s/all", `{"type": "CONTAINER", "dids": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "b"}]}`, 201, "", ""},
		{"POST", "/dids/t/c", `{"type": "DATASET", "dids": [{"scope": "s", "name": "f1"}]}`, 201, "", ""},
	})
	return ts
}

func TestSpaceReport(t *testing.T) {
	ts := reportServer(t)
	ts.play(t, "ann", []step{
		{"GET", "/reports/space?by=project", ``, 200, "", `{"datasets_read": 3, "next": null, "rows": [
			{"value": "mc26", "datasets": 1, "files": 1, "bytes": 4}, {"value": "data26", "datasets": 1, "files": 2, "bytes": 3},
			{"value": null, "datasets": 1, "files": 1, "bytes": 1}]}`},
		{"GET", "/reports/space?by=scope", ``, 200, "", `{"datasets_read": 3, "next": null, "rows": [
			{"value": "s", "datasets": 2, "files": 3, "bytes": 7}, {"value": "t", "datasets": 1, "files": 1, "bytes": 1}]}`},
		{"GET", "/reports/space?by=own&scope=s", ``, 200, "", `{"datasets_read": 2, "next": null, "rows": [{"value": "7", "datasets": 2, "files": 3, "bytes": 7}]}`},
		{"GET", "/reports/space?by=created_at&scope=t", ``, 200, "", `{"datasets_read": 1, "next": null, "rows": [{"value": "2026-01", "datasets": 1, "files": 1, "bytes": 1}]}`},
		{"GET", "/reports/space", ``, 400, "ValueError", ""},
		{"GET", "/reports/space?by=project&scope=none", ``, 404, "ScopeNotFound", ""},
		{"GET", "/reports/space?by=project&part=0", ``, 400, "ValueError", ""},
		{"GET", "/reports/space?by=project&part=20001", ``, 400, "ValueError", ""},
		{"GET", "/reports/space?by=project&from=!", ``, 400, "ValueError", ""},
		{"GET", "/reports/space?by=project&scope=t&from=AAAAAWEB", ``, 400, "ValueError", ""}, // of scope 1
	})
}

// Each part begins where the one before ended, and the parts have every dataset once.
func TestReportsInParts(t *testing.T) {
	ts := reportServer(t)
	for _, scope := range []string{"", "s"} {
		var names []any
		query := url.Values{"part": {"1"}, "scope": {scope}}
		for range 10 {
			answer := ts.Do("GET", "/reports/datasets?"+query.Encode(), "").Want(t, 200, "").Value(t).(map[string]any)
			for _, row := range answer["rows"].([]any) {
				names = append(names, row.(map[string]any)["name"])
			}
			if answer["next"] == nil {
				break
			}
			query.Set("from", answer["next"].(string))
		}
		require.Equal(t, []any{"a", "b", "c"}[:3-len(scope)], names)
	}
}

func TestLargestDatasets(t *testing.T) {
	ts := reportServer(t)
	answer := ts.Do("GET", "/reports/datasets?limit=2", "").Want(t, 200, "").Value(t).(map[string]any)
	require.EqualValues(t, 3, answer["datasets_read"])
	rows := answer["rows"].([]any)
	require.Len(t, rows, 2)
	first := rows[0].(map[string]any)
	require.Equal(t, []any{"s", "b", "root", 1.0, 4.0, nil},
		[]any{first["scope"], first["name"], first["account"], first["files"], first["bytes"], first["accessed_at"]})
	ts.play(t, "ann", []step{
		{"GET", "/reports/datasets?limit=0", ``, 400, "ValueError", ""},
		{"GET", "/reports/datasets?limit=1001", ``, 400, "ValueError", ""},
	})
}
