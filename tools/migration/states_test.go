package migration

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func newPair(t *testing.T) pair {
	t.Helper()
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	return p
}

func call(t *testing.T, c *client.Client, method string, body any, path ...string) {
	t.Helper()
	require.NoError(t, c.Call(t.Context(), method, path, body, nil), path)
}

type object = map[string]any

func rulesByRSE(t *testing.T, c *client.Client, name string) map[string]object {
	t.Helper()
	rules := map[string]object{}
	for _, one := range all(t, client.Lines[object](t.Context(), c, []string{"dids", "data", name, "rules"}, nil, nil)) {
		rules[one["rse_expression"].(string)] = one
	}
	return rules
}

func changeRule(t *testing.T, c *client.Client, name, rse string, set object) {
	t.Helper()
	call(t, c, "PUT", object{"options": set}, "rules", rulesByRSE(t, c, name)[rse]["id"].(string))
}

// A lock or a child keeps a rule beyond its lifetime, and a locked rule keeps its dataset.
func TestWhatOutlivesItsLifetime(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	changeRule(t, p.source, "set", "DISK", object{"locked": true, "lifetime": -7200})
	past := -2 * time.Hour
	require.NoError(t, p.source.SetLifetime(t.Context(), did("set"), &past))
	require.NoError(t, p.source.SetAccountLimit(t.Context(), "root", "DISK", -1))
	require.NoError(t, p.source.SetAccountLimit(t.Context(), "root", "TAPE", -1))
	ids, err := p.source.AddRules(t.Context(), []client.DIDName{did("c")}, client.NewRule{Copies: 1, RSEExpression: "DISK"})
	require.NoError(t, err)
	_, err = p.source.MoveRule(t.Context(), ids[0], "TAPE")
	require.NoError(t, err)
	p.copied(t)

	kept := rulesByRSE(t, p.target, "set")["DISK"]
	require.Equal(t, true, kept["locked"])
	require.WithinDuration(t, time.Now().Add(past), parseTime(kept["expires_at"].(string)), timeTolerance)
	meta, err := p.target.Metadata(t.Context(), did("set"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(past), parseTime(meta[keyExpired].(string)), timeTolerance)
	moved := rulesByRSE(t, p.target, "c")
	require.Len(t, moved, 2)
	require.Equal(t, moved["TAPE"]["id"], moved["DISK"]["child_rule_id"])
	require.Empty(t, p.copied(t))

	require.NoError(t, p.source.UpdateStates(t.Context(), "TAPE", []client.NewState{{Scope: "data", Name: "c", State: "A"}}))
	p.copied(t)
	require.Len(t, rulesByRSE(t, p.target, "c"), 1)
}

func TestStatesAndOptionsOfRules(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	_, err := p.source.AddRules(t.Context(), []client.DIDName{did("c")}, client.NewRule{Copies: 1, RSEExpression: "TAPE", AskApproval: true})
	require.NoError(t, err)
	for _, set := range []object{
		{"comment": "waits"},
		{"approve": true},
		{"priority": 5, "meta": object{"task": 7}, "source_replica_expression": "DISK"},
		{"state": "suspended"},
		{"state": "suspended", "cancel_requests": true},
		{"state": "stuck", "boost_rule": true},
		{"meta": nil, "source_replica_expression": nil},
	} {
		changeRule(t, p.source, "c", "TAPE", set)
		p.copied(t)
		want, is := rulesByRSE(t, p.source, "c")["TAPE"], rulesByRSE(t, p.target, "c")["TAPE"]
		for _, key := range []string{"state", "priority", "meta", "source_replica_expression"} {
			require.Equal(t, want[key], is[key], "%s after %v", key, set)
		}
		require.Equal(t, lockLines(t, p.source), lockLines(t, p.target), "after %v", set)
		if set["cancel_requests"] == true {
			jobs, err := p.target.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 60})
			require.NoError(t, err)
			require.Empty(t, jobs)
		}
	}
}

func TestAccountThatIsSuspendedAndComesBack(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	require.NoError(t, p.source.AddAccount(t.Context(), "dan", "GROUP", "dan@example.org"))
	call(t, p.source, "POST", object{"identity": "/CN=alice", "authtype": "X509", "email": "a@example.org", "default": true}, "accounts", "dan", "identities")
	for _, status := range []string{"SUSPENDED", "ACTIVE", "SUSPENDED", "ACTIVE"} {
		call(t, p.source, "PUT", object{"status": status}, "accounts", "dan")
		p.copied(t)
		dan, err := p.target.GetAccount(t.Context(), "dan")
		require.NoError(t, err)
		require.Equal(t, client.Account{Account: "dan", Type: "GROUP", Status: status, Email: "dan@example.org"}, dan)
	}
	identities := all(t, client.Lines[object](t.Context(), p.target, []string{"accounts", "dan", "identities"}, map[string][]string{"long": {"true"}}, nil))
	require.Equal(t, true, identities[0]["default"])
}

func detailsOf(t *testing.T, c *client.Client, name string) string {
	t.Helper()
	var answer struct{ Replicas json.RawMessage }
	require.NoError(t, c.Call(t.Context(), "POST", []string{"replicas", "exists"}, object{"dids": []client.DIDName{did(name)}, "details": true}, &answer))
	return string(answer.Replicas)
}

// Tombstones arrive and go, also at an RSE that gives its own to new replicas, and paths arrive that no protocol reads.
func TestTombstonesAndTapePaths(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	require.NoError(t, p.source.SetRSEAttribute(t.Context(), "FREE", "tombstone_delay", 5))
	call(t, p.source, "PUT", object{"domains": object{"wan": object{"read": 0}}}, "rses", "FREE", "protocols", "davs", "storage.example.org", "443")
	for _, at := range []any{"2026-01-31T06:00:00.000007", "1970-01-01T00:00:00", nil} {
		call(t, p.source, "PUT", object{"replicas": []object{{"scope": "data", "name": "c", "rse": "DISK", "tombstone": at}}}, "replicas", "tombstone")
		p.copied(t)
		require.Equal(t, detailsOf(t, p.source, "c"), detailsOf(t, p.target, "c"))
	}
	require.Contains(t, detailsOf(t, p.target, "c"), "/any/where")
}

func TestEndOfUnavailability(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	end := time.Now().Add(time.Hour).UTC()
	call(t, p.source, "POST", object{
		"pfns": []string{"davs://storage.example.org:443/FREE/any/where"}, "state": "TEMPORARY_UNAVAILABLE", "expires_at": end.Format("2006-01-02T15:04:05"),
	}, "replicas", "bad", "pfns")
	p.copied(t)
	found := all(t, client.Lines[object](t.Context(), p.target, []string{"replicas", "bad", "states"}, map[string][]string{"state": {"T"}, "long": {"true"}}, nil))
	require.Len(t, found, 1)
	require.WithinDuration(t, end, parseTime(found[0]["expires_at"].(string)), time.Second)
}

func TestSettingsAndRenamedRSE(t *testing.T) {
	testrun.Slow(t)
	p := newPair(t)
	ctx, most := t.Context(), int64(7)
	call(t, p.source, "POST", object{"ISP": "net", "ASN": "513", "qos_class": "fast"}, "rses", "NEW")
	require.NoError(t, p.source.SetOption(ctx, "reaper", "greedy", "yes"))
	require.NoError(t, p.source.SetTransferLimit(ctx, client.TransferLimit{RSEExpression: "DISK", MaxTransfers: &most}))
	require.NoError(t, p.source.Quarantine(ctx, "DISK", []string{"/dark"}))
	p.copied(t)
	var greedy bool
	require.NoError(t, p.target.GetOption(ctx, "reaper", "greedy", &greedy))
	require.True(t, greedy)
	require.Equal(t, &most, all(t, p.target.ListTransferLimits(ctx))[0].MaxTransfers)
	require.Len(t, all(t, p.target.ListQuarantined(ctx, "DISK", time.Time{})), 1)
	for _, rse := range all(t, client.Lines[object](ctx, p.target, []string{"rses"}, nil, nil)) {
		if rse["rse"] == "NEW" {
			require.Equal(t, []any{"net", "513", "fast"}, []any{rse["ISP"], rse["ASN"], rse["qos_class"]})
		}
	}
	call(t, p.source, "PUT", object{"name": "FREE_DISK"}, "rses", "FREE")
	require.Equal(t, map[string]Count{"RSE": {Updated: 1}}, p.copied(t))
}

// Whatever the target refuses, the rest is copied, and each record is in the report.
func TestRefusalsEndNoRun(t *testing.T) {
	p := newPair(t)
	require.NoError(t, p.source.AddAccount(t.Context(), "a_name_that_is_long", "USER", ""))
	require.NoError(t, p.source.AddScope(t.Context(), "a_name_that_is_long", "more"))
	require.NoError(t, p.source.SetRSEAttribute(t.Context(), "DISK", "fts", "https://fts.example.org"))
	call(t, p.target, "PUT", object{"value": "atlas"}, "cluster", "settings", "name-schema")
	cfg := p.config(t)
	cfg.Refused = nil
	report, err := Copy(t.Context(), cfg)
	require.NoError(t, err)
	require.Positive(t, report.Refused())
	var answer struct {
		Tables []struct {
			Table           string
			Records, Copied int
			LeftOut         []struct{ Count int } `json:"left_out"`
		}
		Idle []struct{ Items []string } `json:"without_effect"`
	}
	text, err := json.Marshal(report)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &answer))
	require.Equal(t, []string{"DISK fts"}, answer.Idle[0].Items)
	records, copied := map[string]int{}, map[string]int{}
	for _, table := range answer.Tables {
		records[table.Table], copied[table.Table] = table.Records, table.Copied
		for _, left := range table.LeftOut {
			table.Copied += left.Count
		}
		require.Equal(t, table.Records, table.Copied, table.Table)
	}
	for table, n := range map[string]int{"dids": 6, "replicas": 5, "contents": 3, "rules": 1, "accounts": 3} {
		require.Equal(t, n, records[table], table)
	}
	require.Len(t, all(t, p.target.SearchDIDs(t.Context(), client.DIDSearch{Scope: "data", Type: "all"})), copied["dids"])
	require.Len(t, all(t, p.target.ListAccounts(t.Context())), copied["accounts"])
}
