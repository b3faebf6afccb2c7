package httpapi

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// ruleServer has the files f0 and f1 at ONE and a rule for both.
func ruleServer(t *testing.T) (ts *testServer, ids []string) {
	t.Helper()
	ts = didServer(t)
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "ONE", Bytes: -1})
	got := ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "f0"}, {"scope": "s", "name": "f1"}],
		"account": null, "copies": 1, "rse_expression": "ONE", "comment": "kept"}`).Want(t, 201, "")
	for _, id := range got.Value(t).([]any) {
		ids = append(ids, id.(string))
	}
	require.Len(t, ids, 2)
	return ts, ids
}

func TestRulesAndTheirLocks(t *testing.T) {
	ts, ids := ruleServer(t)
	shown := ts.Do("GET", "/rules/"+ids[0], "").Want(t, 200, "").Value(t).(map[string]any)
	require.Len(t, shown, 33)
	require.Equal(t, "OK", shown["state"])
	require.Equal(t, "kept", shown["comments"])
	require.Len(t, ts.Do("GET", "/rules/?scope=s&account=ro*", "").Want(t, 200, "").Lines(t), 2)
	require.Len(t, ts.Do("GET", "/rules/?id="+ids[1], "").Want(t, 200, "").Lines(t), 1)
	require.Len(t, ts.Do("GET", "/rules/?scope=s&page_size=1", "").Want(t, 200, "").Lines(t), 1)
	require.Len(t, ts.Do("GET", "/rules/"+ids[0]+"/locks", "").Want(t, 200, "").Lines(t), 1)
	ts.Do("DELETE", "/rules/"+ids[0], `{"purge_replicas": true}`).Want(t, 200, "")
	require.NotNil(t, ts.Do("GET", "/rules/"+ids[0], "").Want(t, 200, "").Value(t).(map[string]any)["expires_at"])
}

// A list of locks continues where the last page ended, also within containers.
func TestPagesOfLocks(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/dids/s/inner", `{"type": "DATASET", "dids": [{"scope": "s", "name": "f0"}]}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/later", `{"type": "DATASET", "dids": [{"scope": "s", "name": "f0"}, {"scope": "s", "name": "f1"}]}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/outer", `{"type": "CONTAINER"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/outer/dids", `{"dids": [{"scope": "s", "name": "inner"}, {"scope": "s", "name": "later"}]}`).Want(t, 201, "")
	id := ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "outer"}], "account": null, "copies": 1, "rse_expression": "ONE"}`).Want(t, 201, "").Value(t).([]any)[0].(string)
	whole := ts.Do("GET", "/rules/"+id+"/locks", "").Want(t, 200, "").Lines(t)
	require.Len(t, whole, 2)
	first := ts.Do("GET", "/rules/"+id+"/locks?page_size=1", "").Want(t, 200, "")
	second := ts.Do("GET", "/rules/"+id+"/locks?page_size=1&after="+first.Header().Get("X-Dapple-Next"), "").Want(t, 200, "")
	require.Equal(t, whole, append(first.Lines(t), second.Lines(t)...))
	require.Empty(t, second.Header().Get("X-Dapple-Next"))
}

func TestRulesAtAnRSE(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Command(command.TypeAddRSE, &command.AddRSE{Name: "TWO", Uuid: []byte("0123456789abcdef")})
	ts.Do("POST", "/dids/s/open", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "open"}], "account": null, "copies": 1, "rse_expression": "ONE"}`).Want(t, 201, "")
	for name, n := range map[string]int{"ONE": 3, "TWO": 0} {
		require.Len(t, ts.Do("GET", "/rules/?rse="+name, "").Want(t, 200, "").Lines(t), n, name)
	}
	require.Len(t, ts.Do("GET", "/rules/?rse=ONE&scope=s&name=f1", "").Want(t, 200, "").Lines(t), 1)
	ts.Do("GET", "/rules/?rse=NONE", "").Want(t, 404, "RSENotFound")
	ts.Do("GET", "/rules/?rse=", "").Want(t, 400, "ValueError")
}

func TestRulesRefuseBadInput(t *testing.T) {
	ts, ids := ruleServer(t)
	writes := ts.Store.Tx.Writes
	long := strings.Repeat("x", 251)
	for _, c := range []struct {
		options string
		status  int
		class   string
	}{
		{`"copies": 1e99`, 409, "InvalidObject"},
		{`"copies": 99999999999`, 409, "InsufficientTargetRSEs"},
		{`"priority": -1`, 409, "InvalidObject"},
		{`"priority": 2147483648`, 409, "InvalidObject"},
		{`"lifetime": "\u0000"`, 409, "InvalidObject"},
		{`"lifetime": {}`, 409, "InvalidObject"},
		{`"lifetime": 1000000000000`, 409, "InvalidObject"},
		{`"delay_injection": 1000000000000`, 409, "InvalidObject"},
		{`"subscription_id": "x"`, 409, "InvalidObject"},
		{`"comment": "` + long + `"`, 409, "InvalidObject"},
		{`"grouping": "all"`, 409, "InvalidObject"},
		{`"notify": "YES"`, 409, "InvalidObject"},
		{`"locked": []`, 400, "TypeError"},
		{`"locked": null`, 400, "KeyError"},
		{`"asynchronous": null`, 400, "KeyError"},
		{`"account": ""`, 409, "InvalidObject"},
		{`"activity": ""`, 409, "InvalidObject"},
		{`"weight": ""`, 409, "InsufficientTargetRSEs"},
		{`"account": "unknown"`, 404, "AccountNotFound"},
		{`"rse_expression": "\u0000"`, 409, "InvalidObject"},
		{`"dids": [null]`, 400, "KeyError"},
		{`"dids": [{"scope": "s", "name": ""}]`, 409, "InvalidObject"},
	} {
		body := `{"dids": [{"scope": "s", "name": "f2"}], "account": null, "copies": 1, "rse_expression": "ONE", ` + c.options + `}`
		ts.Do("POST", "/rules", body).Want(t, c.status, c.class)
	}
	for _, path := range []string{"/rules/?bytes=1", "/rules/?copies=-1", "/rules/?created_before=", "/rules/?child_rule_id=x"} {
		ts.Do("GET", path, "").Want(t, 400, "ValueError")
	}
	for _, id := range []string{"x", ids[0] + "00", strings.Repeat("0", 32)} {
		ts.Do("GET", "/rules/"+id, "").Want(t, 404, "RuleNotFound")
		ts.Do("DELETE", "/rules/"+id, "{}").Want(t, 404, "RuleNotFound")
	}
	for _, key := range []string{"locked", "purge_replicas"} { // null is not false
		ts.Do("PUT", "/rules/"+ids[0], `{"options": {"`+key+`": null}}`).Want(t, 400, "KeyError")
	}
	require.Equal(t, writes, ts.Store.Tx.Writes)
}

// Rucio's databases have notifications by letter, and so do its filters.
func TestRulesAreFilteredByNotification(t *testing.T) {
	ts, _ := ruleServer(t)
	for value, n := range map[string]int{"N": 2, "NO": 2, "Y": 0} {
		require.Len(t, ts.Do("GET", "/rules/?notification="+value, "").Want(t, 200, "").Lines(t), n, value)
	}
	ts.Do("GET", "/rules/?notification=x", "").Want(t, 400, "ValueError")
}

func TestRulesAreFoundByTheirFirstDigits(t *testing.T) {
	ts, ids := ruleServer(t)
	for digits, n := range map[string]int{ids[0][:7] + "*": 1, ids[0][:8] + "*": 1, ids[0] + "*": 1, "*": 2, "*" + ids[0][25:]: 1, "xyz*": 0} {
		require.Len(t, ts.Do("GET", "/rules/?id="+digits, "").Want(t, 200, "").Lines(t), n, digits)
	}
	ts.Do("GET", "/rules/?id="+ids[0][:7], "").Want(t, 400, "ValueError")
}

func TestNumbersMayBeTexts(t *testing.T) {
	ts, ids := ruleServer(t)
	ts.Do("PUT", "/rules/"+ids[0], `{"options": {"priority": "5"}}`).Want(t, 200, "")
	require.Equal(t, 5.0, ts.Do("GET", "/rules/"+ids[0], "").Want(t, 200, "").Value(t).(map[string]any)["priority"])
	ts.Do("PUT", "/rules/"+ids[0], `{"options": {"priority": "high"}}`).Want(t, 409, "UnsupportedOperation")
	ts.Do("POST", "/accounts/root/limits/local/ONE", `{"bytes": "100"}`).Want(t, 201, "")
	require.Equal(t, map[string]any{"ONE": 100.0}, ts.Do("GET", "/accounts/root/limits/local", "").Want(t, 200, "").Value(t))
}

func TestRequestsForCopies(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/rses/TWO", "{}").Want(t, 201, "")
	for _, rse := range []string{"ONE", "TWO"} {
		ts.Do("POST", "/rses/"+rse+"/protocols/davs", `{"hostname": "`+rse+`.example", "port": 443, "prefix": "/x", "impl": "rucio.rse.protocols.gfal.Default",
			"domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`).Want(t, 201, "")
	}
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "TWO", Bytes: -1})
	ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "f0"}], "account": null, "copies": 1, "rse_expression": "TWO"}`).Want(t, 201, "")

	list := func(states string) []any {
		return ts.Do("GET", "/requests/list?src_rse=ONE&dst_rse=TWO&request_states="+states, "").Want(t, 200, "").Lines(t)
	}
	shown := ts.Do("GET", "/requests/s/f0/TWO", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "QUEUED", shown["state"])
	require.Empty(t, list("Q"), "no source is chosen yet")
	ts.Command(command.TypeLeaseTransfers, &command.LeaseTransfers{Limit: 10, Seconds: 60})
	leased := list("Q,S")
	require.Len(t, leased, 1)
	require.Equal(t, "ONE", leased[0].(map[string]any)["source_rse"])
	require.Equal(t, "SUBMITTED", leased[0].(map[string]any)["state"])
	ts.Store.Time += time.Hour.Microseconds() // the mover is gone, and the next command brings the time
	ts.Do("POST", "/rses/THREE", "{}").Want(t, 201, "")
	shown = ts.Do("GET", "/requests/s/f0/TWO", "").Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "QUEUED", shown["state"])
	require.Contains(t, shown["obstacle"], "no mover has asked for work")
	require.Empty(t, list("Q,S"))
	ts.Do("GET", "/requests/s/f1/TWO", "").Want(t, 404, "RequestNotFound")
	ts.Do("GET", "/requests/s/none/TWO", "").Want(t, 404, "RequestNotFound")
}

func TestLocksOfManyDIDsUseTheGivenTypes(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/dids/s/locked", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/around", `{"type": "CONTAINER", "dids": [{"scope": "s", "name": "locked"}]}`).Want(t, 201, "")
	ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "locked"}], "account": null, "copies": 1, "rse_expression": "ONE"}`).Want(t, 201, "")
	for _, c := range []struct {
		name, kind string
		locks      int
	}{
		{"locked", `"dataset"`, 1},
		{"locked", `"container"`, 0},
		{"around", `"container"`, 1},
		{"around", `"dataset"`, 0},
		{"around", `null`, 1},
		{"f0", `"dataset"`, 0},
		{"nothing", `"container"`, 0},
	} {
		got := ts.Do("POST", "/locks/bulk_locks_for_dids", `{"dids": [{"scope": "s", "name": "`+c.name+`", "type": `+c.kind+`}]}`).Want(t, 200, "")
		require.Len(t, got.Lines(t), c.locks, "%s as a %s", c.name, c.kind)
	}
	for _, kind := range []string{`"file"`, `"DATASET"`, `""`, `7`, `{}`} {
		ts.Do("POST", "/locks/bulk_locks_for_dids", `{"dids": [{"scope": "s", "name": "locked", "type": `+kind+`}]}`).Want(t, 400, "ValueError")
	}
}

func TestLocksOptionRefusesUnknownKeys(t *testing.T) {
	ts, ids := ruleServer(t)
	for _, locks := range []string{`[{"scope": "s", "name": "f0", "rse": ["ONE"]}]`, `null`, `{}`} {
		got := ts.Do("PUT", "/rules/"+ids[0], `{"options": {"state": "OK", "locks": `+locks+`}}`)
		require.GreaterOrEqual(t, got.Code, 400, locks)
		require.Contains(t, refusalMessage(t, got), "locks", locks)
	}
}
