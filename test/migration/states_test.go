package migration

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/tools/migration"
)

type object = map[string]any

// trip is a catalogue on its way from Rucio and back. All its DIDs are in the scope "trip".
type trip struct {
	*testing.T
	rucio, cluster *client.Client
	tables         *pgx.Conn
}

func (t trip) call(c *client.Client, method string, body any, path ...string) {
	t.Helper()
	require.NoError(t, c.Call(t.Context(), method, path, body, nil), path)
}

func (t trip) sql(statement string) []string {
	t.Helper()
	rows, err := t.tables.Query(t.Context(), statement)
	require.NoError(t, err)
	found, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(t, err)
	return found
}

func tripDID(name string) client.DIDName { return client.DIDName{Scope: "trip", Name: name} }

func (t trip) add(c *client.Client, rse string, bytes uint64, names ...string) {
	t.Helper()
	for _, name := range names {
		require.NoError(t, c.AddReplicas(t.Context(), rse, []client.NewFile{{Scope: "trip", Name: name, Bytes: bytes, Adler32: "00000001"}}))
	}
}

func (t trip) rule(c *client.Client, name, rse string) string {
	t.Helper()
	ids, err := c.AddRules(t.Context(), []client.DIDName{tripDID(name)}, client.NewRule{Copies: 1, RSEExpression: rse, Account: "root"})
	require.NoError(t, err)
	return ids[0]
}

func (t trip) change(c *client.Client, name string, options object) {
	t.Helper()
	for rule, err := range c.RulesOf(t.Context(), tripDID(name)) {
		require.NoError(t, err)
		t.call(c, "PUT", object{"options": options}, "rules", rule.ID)
	}
}

// everyState moves states in that Rucio's daemons have not yet dealt with, and changes back that endanger stored files.
func everyState(test *testing.T, server testrucio.Server, rucio, reader *client.Client) { //nolint:thelper // t is the trip
	tables, err := pgx.Connect(test.Context(), server.Database)
	require.NoError(test, err)
	defer tables.Close(test.Context())
	urls := testcluster.Start(test, 1).URLs()
	t := trip{test, rucio, connect(test, client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password}), tables}
	t.fillRucio()
	t.moveIn(reader)
	t.work()
	t.rucio = connect(test, client.Config{URLs: []string{server.URL}, User: testrucio.User, Password: testrucio.Password, Transport: defaultPolicy{}})
	t.moveBack()
}

// defaultPolicy refuses to delete replicas, as a Rucio does without the policy of these tests.
type defaultPolicy struct{}

func (defaultPolicy) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodDelete || r.URL.Path != "/replicas" {
		return http.DefaultTransport.RoundTrip(r)
	}
	return &http.Response{StatusCode: http.StatusUnauthorized, Header: http.Header{"Exceptionclass": {"AccessDenied"}}, Body: http.NoBody, Request: r}, nil
}

func (t trip) fillRucio() {
	c, ctx := t.rucio, t.Context()
	require.NoError(t, c.AddScope(ctx, "root", "trip"))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for rse, prefix := range map[string]string{"EAST": "/east", "WEST": "/west", "WEST_TOO": "/west", "VAULT": "/vault"} {
		deterministic := rse != "VAULT"
		require.NoError(t, c.AddRSE(ctx, rse, client.RSESettings{Deterministic: &deterministic}))
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "davs", Hostname: "trip.example.org", Port: 443, Prefix: prefix, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
		}))
		require.NoError(t, c.SetAccountLimit(ctx, "root", rse, -1))
	}
	require.NoError(t, c.AddAccount(ctx, "dan", "USER", "dan@example.org"))
	t.call(c, "PUT", object{"status": "SUSPENDED"}, "accounts", "dan")
	require.NoError(t, c.SetOption(ctx, "reaper", "greedy", "yes"))
	t.call(c, "PUT", object{"rse_expression": "WEST", "max_transfers": 7}, "requests", "transfer_limits")
	t.add(c, "EAST", 1, "renamed", "bad")
	t.add(c, "WEST", 10, "again", "gone", "shared", "sharedruled", "locked", "moving", "copying", "cached", "deleting", "lost", "losing", "paused", "off", "over")
	t.add(c, "WEST_TOO", 10, "shared", "sharedruled")
	t.add(c, "WEST", 1, "bad")
	require.NoError(t, c.AddReplicas(ctx, "VAULT", []client.NewFile{{Scope: "trip", Name: "taped", Bytes: 1, PFN: "davs://trip.example.org:443/vault/vol7/taped"}}))
	for name, rse := range map[string]string{"renamed": "EAST", "sharedruled": "WEST", "locked": "WEST", "copying": "WEST_TOO", "paused": "WEST_TOO", "bad": "WEST", "over": "WEST"} {
		t.rule(c, name, rse)
	}
	old := t.rule(c, "moving", "WEST")
	t.call(c, "PUT", object{"options": object{"child_rule_id": t.rule(c, "moving", "WEST_TOO"), "lifetime": -100}}, "rules", old)
	t.change(c, "locked", object{"locked": true, "lifetime": -7200, "priority": 5, "meta": object{"task": 7}})
	t.change(c, "over", object{"lifetime": -100})
	t.change(c, "paused", object{"state": "suspended"})
	_, err := c.DeclareBadAt(ctx, "WEST", []client.DIDName{tripDID("bad"), tripDID("lost"), tripDID("losing")}, "broken")
	require.NoError(t, err)
	t.sql(`UPDATE rse_protocols SET read_wan = NULL WHERE prefix = '/vault'`)
	t.sql(`UPDATE replicas SET tombstone = '2026-01-31 06:00:00.000007' WHERE scope = 'trip' AND name = 'cached'`)
	t.sql(`UPDATE replicas SET state = 'B', tombstone = '1970-01-01' WHERE scope = 'trip' AND name = 'deleting'`)
	t.lose("lost")
}

// lose does what Rucio's necromancer does with the last replica.
func (t trip) lose(name string) {
	where := ` WHERE scope = 'trip' AND name = '` + name + `'`
	t.sql(`UPDATE replicas SET state = 'U', tombstone = '1970-01-01'` + where)
	t.sql(`UPDATE dids SET availability = 'L'` + where)
	t.sql(`UPDATE bad_replicas SET state = 'L'` + where)
}

func (t trip) moveIn(reader *client.Client) {
	in := migration.Config{Source: reader, Target: t.cluster, MaxDelete: 100, Scopes: []string{"trip"}}
	in.Refused = func(r migration.Refusal) { t.Errorf("on the way in: %s", r) }
	_, err := migration.Copy(t.Context(), in)
	require.NoError(t, err)
	t.lose("losing")
	_, err = migration.Copy(t.Context(), in)
	require.NoError(t, err)
	in.Differs = func(d migration.Difference) { t.Errorf("after the way in: %s", d) }
	report, err := migration.Compare(t.Context(), in)
	require.NoError(t, err)
	for _, table := range report.Tables {
		require.Equal(t, t.sql(`SELECT count(*)::text FROM `+table.Table), []string{strconv.FormatInt(table.Records, 10)}, table.Table)
		for _, left := range table.LeftOut {
			require.NotContains(t, left.Reason, "not read", table.Table)
		}
	}
	require.NotEmpty(t, report.Tables)
	for name, want := range map[string]object{
		"taped": {"path": "/vol7/taped"}, "cached": {"tombstone": "2026-01-31T06:00:00.000007"}, "deleting": {"state": "BEING_DELETED"},
		"locked": {"locked": true}, "lost": {"tombstone": "1970-01-01T00:00:00.000000"},
	} {
		var answer struct{ Replicas []object }
		require.NoError(t, t.cluster.Call(t.Context(), "POST", []string{"replicas", "exists"}, object{"dids": []client.DIDName{tripDID(name)}, "details": true}, &answer))
		require.Len(t, answer.Replicas, 1, name)
		require.Subset(t, answer.Replicas[0], want, name)
	}
	var lost []string
	for d, err := range t.cluster.ListDeclarations(t.Context(), client.DeclarationQuery{State: "L"}) {
		require.NoError(t, err)
		lost = append(lost, d.Name)
	}
	require.ElementsMatch(t, []string{"lost", "losing"}, lost)

	in.Source, in.Differs = t.rucio, func(d migration.Difference) { t.Errorf("seen through the API: %s", d) }
	_, err = migration.Compare(t.Context(), in)
	require.NoError(t, err)
}

func (t trip) work() {
	c, ctx := t.cluster, t.Context()
	t.change(c, "renamed", object{"lifetime": -1})
	t.call(c, "PUT", object{"name": "EAST_DISK"}, "rses", "EAST")
	t.rule(c, "renamed", "EAST_DISK")
	t.change(c, "sharedruled", object{"lifetime": -1, "purge_replicas": true})
	require.NoError(t, c.DeleteReplicas(ctx, "WEST", []client.DIDName{tripDID("again"), tripDID("gone"), tripDID("shared"), tripDID("sharedruled")}))
	t.add(c, "WEST", 99, "again")
	require.NoError(t, c.UpdateStates(ctx, "WEST_TOO", []client.NewState{{Scope: "trip", Name: "copying", State: "A"}}))
	require.NoError(t, c.UpdateStates(ctx, "WEST", []client.NewState{{Scope: "trip", Name: "off", State: "U"}}))
	require.NoError(t, c.UpdateStates(ctx, "VAULT", []client.NewState{{Scope: "trip", Name: "taped", State: "T"}}))
	t.change(c, "locked", object{"priority": 1, "meta": object{"task": 8}})
	t.call(c, "PUT", object{"status": "ACTIVE"}, "accounts", "dan")
	t.call(c, "PUT", object{"status": "SUSPENDED"}, "accounts", "alice")
	most := int64(8)
	require.NoError(t, c.SetTransferLimit(ctx, client.TransferLimit{RSEExpression: "WEST", MaxTransfers: &most}))
	require.NoError(t, c.AddDIDs(ctx, []client.NewDID{{Scope: "trip", Name: "new", Type: "DATASET", Lifetime: time.Hour}}))
}

func (t trip) moveBack() {
	const (
		doomed = `SELECT name FROM replicas WHERE scope = 'trip' AND tombstone = '1970-01-01' ORDER BY 1`
		ended  = `SELECT name || ' ' || rse_expression FROM rules WHERE scope = 'trip' AND expires_at < now() AT TIME ZONE 'UTC' AND NOT locked AND child_rule_id IS NULL`
	)
	var refused []string
	back := migration.Config{Source: t.cluster, Target: t.rucio, MaxDelete: 100, Scopes: []string{"trip"}}
	back.Refused = func(r migration.Refusal) { t.Log(r); refused = append(refused, r.Item) }
	back.Reaping = func(migration.Reaping) {
		require.Equal(t, []string{"deleting", "losing", "lost"}, t.sql(doomed), "nothing is deleted before it is announced")
		require.Equal(t, []string{"over WEST"}, t.sql(ended))
	}
	report, err := migration.Copy(t.Context(), back)
	require.NoError(t, err)
	require.Equal(t, []string{"trip:gone at WEST", "trip:losing at WEST", "trip:lost at WEST"}, report.Reaper.Items)
	require.EqualValues(t, 30, report.Reaper.Bytes)
	require.ElementsMatch(t, []string{
		"trip:again", "trip:shared at WEST", "trip:sharedruled at WEST", "root for 1 copies of trip:sharedruled at WEST", "root for 1 copies of trip:over at WEST",
	}, refused)
	for statement, want := range map[string][]string{
		doomed: {"deleting", "gone", "losing", "lost"}, ended: {"renamed EAST"},
		`SELECT rse FROM rses WHERE rse LIKE 'EAST%'`:                                              {"EAST_DISK"},
		`SELECT lock_cnt::text FROM replicas WHERE name = 'renamed'`:                               {"2"},
		`SELECT bytes::text FROM replicas WHERE name = 'again' AND tombstone IS NULL`:              {"10"},
		`SELECT state::text FROM replicas WHERE name IN ('copying', 'off', 'taped') ORDER BY name`: {"A", "A", "U", "T"},
		`SELECT priority || meta FROM rules WHERE name = 'locked'`:                                 {`1{"task": 8}`},
		`SELECT status::text FROM accounts WHERE account IN ('alice', 'dan') ORDER BY account`:     {"SUSPENDED", "ACTIVE"},
		`SELECT max_transfers::text FROM transfer_limits`:                                          {"8"},
		`SELECT coalesce(is_new, false)::text FROM dids WHERE scope = 'trip' AND name = 'new'`:     {"false"},
	} {
		require.Equal(t, want, t.sql(statement), statement)
	}
}
