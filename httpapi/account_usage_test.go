package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// limitServer has RSEs A and B and the accounts ann and phys, a group.
func limitServer(t *testing.T) *testServer {
	t.Helper()
	ts := newTestServer(t)
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.NewestFeatureLevel})
	ts.play(t, "root", []step{
		{"POST", "/rses/A", ``, 201, "", ""},
		{"POST", "/rses/B", ``, 201, "", ""},
		{"POST", "/accounts/ann", `{"type": "USER", "email": ""}`, 201, "", ""},
		{"POST", "/accounts/phys", `{"type": "GROUP", "email": ""}`, 201, "", ""},
	})
	return ts
}

func TestAccountLimits(t *testing.T) {
	ts := limitServer(t)
	ts.play(t, "root", []step{
		{"GET", "/accounts/ann/limits", ``, 200, "", `{}`},
		{"GET", "/accounts/ann/limits/global", ``, 200, "", `{}`},
		{"GET", "/accounts/ann/limits/A", ``, 200, "", `{"A": null}`},
		{"GET", "/accounts/none/limits/local", ``, 404, "AccountNotFound", ""},
		{"GET", "/accounts/ann/limits/local/NONE", ``, 404, "RSENotFound", ""},
		{"POST", "/accounts/ann/limits/local/A", `{"bytes": 5}`, 201, "", ""},
		{"POST", "/accounts/ann/limits/local/B", `{"bytes": -2}`, 400, "ValueError", ""},
		{"POST", "/accounts/ann/limits/local/B", `{"bytes": 1.5}`, 400, "InvalidObject", ""},
		{"POST", "/accounts/ann/limits/local/B", `{"bytes": null}`, 400, "InvalidObject", ""},
		{"POST", "/accounts/ann/limits/local/B", `{}`, 400, "KeyError", ""},
		{"GET", "/accounts/ann/limits/local", ``, 200, "", `{"A": 5}`},
		{"POST", "/accountlimits/global/phys/A%7CB", `{"bytes": 7}`, 201, "", ""},
		{"GET", "/accounts/phys/limits/global/A%7CB", ``, 200, "", `{"A|B": 7}`},
		{"GET", "/accounts/phys/limits/global/A", ``, 200, "", `{"A": null}`},
	})
	all := ts.Do("GET", "/accounts/phys/limits/global", "").Want(t, 200, "").Value(t).(map[string]any)
	one := all["A|B"].(map[string]any)
	require.Equal(t, []any{"A", "B"}, one["resolved_rses"])
	require.Len(t, one["resolved_rse_ids"], 2)
	require.Equal(t, 7.0, one["limit"])

	// Without a bound. Python's parser reads the number as infinity, which is what Rucio's client shows.
	ts.Do("POST", "/accounts/ann/limits/local/B", `{"bytes": -1}`).Want(t, 201, "")
	require.Equal(t, `{"A": 5, "B": 1e999}`, ts.Do("GET", "/accounts/ann/limits", "").Want(t, 200, "").Body.String())
}

func TestAccountUsage(t *testing.T) {
	ts := limitServer(t)
	ann, err := account.Get(ts.Store.Tx, "ann")
	require.NoError(t, err)
	for i, files := range []int64{3, -1} { // on two days
		var c limit.UsageChanges
		c.Add(ann.ID, 1, files, 100*files) // at A
		require.NoError(t, c.Write(ts.Store.Tx, kv.Stamp{Revision: 99, Time: int64(i+1) * 100_000_000_000}))
	}
	ts.Do("POST", "/accounts/ann/limits/local/B", `{"bytes": -1}`).Want(t, 201, "")
	ts.Do("POST", "/accounts/phys/limits/local/A", `{"bytes": 50}`).Want(t, 201, "")
	ts.Do("POST", "/accounts/ann/limits/global/A%7CB", `{"bytes": 150}`).Want(t, 201, "")
	body := func(path string, options ...apitest.Option) string {
		t.Helper()
		return ts.Do("GET", path, "", options...).Want(t, 200, "").Body.String()
	}
	require.Regexp(t, `^{"rse_id": "\w+", "rse": "A", "bytes": 200, "files": 2, "bytes_limit": 0, "bytes_remaining": -200}
{"rse_id": "\w+", "rse": "B", "bytes": 0, "files": 0, "bytes_limit": 1e999, "bytes_remaining": 1e999}
$`, body("/accounts/ann/usage/local"))
	require.Regexp(t, `^{"rse_id": "\w+", "rse": "A", "bytes": 200, .*}\n$`, body("/accounts/ann/usage/A"))
	require.Empty(t, body("/accounts/phys/usage/local/B"))
	const together = `{"rse_expression": "A|B", "bytes": 200, "files": 2, "bytes_limit": 150, "bytes_remaining": -50}` + "\n"
	require.Equal(t, together, body("/accounts/ann/usage/global"))
	require.Equal(t, together, body("/accounts/ann/usage/global/A%7CB"))
	require.Equal(t, `[{"bytes": 300, "files": 3, "updated_at": "1970-01-02T03:46:40"}, `+
		`{"bytes": 200, "files": 2, "updated_at": "1970-01-03T07:33:20"}]`, body("/accounts/ann/usage/history/A"))
	require.Equal(t, "[]", body("/accounts/ann/usage/history/B"))
	require.Regexp(t, `^{"rse_id": "\w+", "rse": "A", "account": "ann", "used_files": 2, "used_bytes": 200, "quota_bytes": null}
{"rse_id": "\w+", "rse": "A", "account": "phys", "used_files": 0, "used_bytes": 0, "quota_bytes": 50}
$`, body("/rses/A/accounts/usage"))
	require.Contains(t, body("/rses/A/usage?per_account=true"), `"account_usages": [{"account": "ann", "used": 200, "percentage": 0}]`)

	ts.play(t, "root", []step{
		{"GET", "/accounts/none/usage/local", ``, 404, "AccountNotFound", ""},
		{"GET", "/accounts/ann/usage/local/NONE", ``, 404, "RSENotFound", ""},
		{"GET", "/accounts/ann/usage/global/NONE", ``, 400, "InvalidRSEExpression", ""},
		{"GET", "/accounts/ann/usage/history/NONE", ``, 404, "RSENotFound", ""},
		{"GET", "/rses/NONE/accounts/usage", ``, 404, "RSENotFound", ""},
	})
	ts.play(t, "phys", []step{{"GET", "/accounts/ann/usage/local", ``, 401, "AccessDenied", ""}})
	ts.Do("POST", "/accounts/phys/attr/country-xx", `{"value": "admin"}`).Want(t, 201, "")
	ts.play(t, "phys", []step{{"GET", "/accounts/ann/usage/global", ``, 200, "", ""}})
}

func TestAccountUsageShowsUnlockedBytes(t *testing.T) {
	ts := limitServer(t)
	ann, err := account.Get(ts.Store.Tx, "ann")
	require.NoError(t, err)
	var c rse.CounterChanges
	c.AddClaims(ann.ID, 1, rse.Claims{Unlocked: 30}, 1) // at A
	c.AddClaims(ann.ID, 2, rse.Claims{Unlocked: 4}, 1)
	require.NoError(t, rse.AdjustCounters(ts.Store.Tx, kv.Stamp{Revision: 99}, &c))
	ts.Do("POST", "/accounts/ann/limits/local/A", `{"bytes": 50}`).Want(t, 201, "")
	ts.Do("POST", "/accounts/ann/limits/global/A%7CB", `{"bytes": 50}`).Want(t, 201, "")
	for path, want := range map[string]string{"local": "30", "local/A": "30", "global": "34", "global/A%7CB": "34"} {
		body := ts.Do("GET", "/accounts/ann/usage/"+path, "").Want(t, 200, "").Body.String()
		require.Contains(t, body, `"bytes": 0, "files": 0, "bytes_limit": 50, "bytes_remaining": 50, "bytes_unlocked": `+want+"}", path)
	}
}
