package ruciodb

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testpostgres"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

//go:embed testdata/schema.sql
var schema string

// A scope with more names than one statement looks at, a dataset and a DID with more children and rules than
// one returns.
const content = `
INSERT INTO vos VALUES ('def');
INSERT INTO accounts VALUES ('root', 'SERVICE', 'ACTIVE', NULL), ('alice', 'USER', 'ACTIVE', 'a@example.org'), ('gone', 'USER', 'DELETED', NULL);
INSERT INTO account_attr_map VALUES ('alice', 'admin', 'true'), ('alice', 'country', 'ch');
INSERT INTO identities VALUES ('/CN=alice', 'X509', 'a@example.org');
INSERT INTO account_map VALUES ('/CN=alice', 'X509', 'alice');
INSERT INTO scopes VALUES ('data', 'alice', 'O'), ('old', 'alice', 'D');
INSERT INTO rses (id, rse, deterministic) VALUES ('00000000-0000-0000-0000-000000000001', 'DISK', true), ('00000000-0000-0000-0000-000000000002', 'TAPE', false);
INSERT INTO rse_protocols (rse_id, scheme, hostname, port, prefix, impl, read_wan, extended_attributes)
  SELECT id, 'davs', 'h', 443, '/' || rse, 'rucio.rse.protocols.gfal.Default', 1, '{"a": 1}' FROM rses;
INSERT INTO distances SELECT a.id, b.id, 3 FROM rses a, rses b WHERE a.rse < b.rse;
INSERT INTO account_limits SELECT 'alice', id, -1 FROM rses WHERE rse = 'DISK';
INSERT INTO account_glob_limits VALUES ('alice', 'tier=1', 7);
INSERT INTO dids (scope, name, did_type, bytes) SELECT 'data', 'f' || lpad(n::text, 6, '0'), 'F', n FROM generate_series(1, 50000) n;
INSERT INTO dids (scope, name, did_type, is_open) VALUES ('data', 'set', 'D', true), ('data', 'all', 'C', true), ('data', 'empty', 'D', false);
INSERT INTO did_meta VALUES ('data', 'set', '{"color": "red"}');
INSERT INTO contents SELECT 'data', 'set', 'data', name, 'D', 'F', bytes FROM dids WHERE did_type = 'F' AND bytes <= 2500;
INSERT INTO contents VALUES ('data', 'all', 'data', 'set', 'C', 'D', NULL);
INSERT INTO replicas SELECT id, 'data', name, CASE rse WHEN 'TAPE' THEN '/x/' || name END, 'A' FROM dids, rses WHERE did_type = 'F';
INSERT INTO rules (account, scope, name, did_type, state, rse_expression, copies, activity, grouping)
  SELECT 'root', 'data', 'set', 'D', 'O', 'e' || n, 1, 'User', 'N' FROM generate_series(1, 10001) n;
INSERT INTO bad_replicas SELECT 'data', 'f000001', id, 'lost', 'B', now() AT TIME ZONE 'UTC' FROM rses;
INSERT INTO subscriptions VALUES ('alice', 'new', 'A', '{}', '[]');
ANALYZE;
`

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fill returns the URL of a database with content, and a connection that may change it.
func fill(t *testing.T) (url string, admin *pgx.Conn) {
	t.Helper()
	url = testpostgres.Start(t)
	admin, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, admin.Close(context.WithoutCancel(t.Context()))) })
	_, err = admin.Exec(t.Context(), schema+content)
	require.NoError(t, err)
	return url, admin
}

func open(t *testing.T, url string) (*Database, *client.Client) {
	t.Helper()
	d, err := Open(t.Context(), Config{URL: url})
	require.NoError(t, err)
	t.Cleanup(d.Close)
	c, err := client.New(d.ClientConfig())
	require.NoError(t, err)
	return d, c
}

// text returns the answer to a GET, or the class and message of an error.
func text(t *testing.T, c *client.Client, path ...string) string {
	t.Helper()
	var answer json.RawMessage
	if err := c.Call(t.Context(), http.MethodGet, path, nil, &answer); err != nil {
		return err.Error()
	}
	return strings.ReplaceAll(string(answer), " ", "")
}

func TestDatabase(t *testing.T) {
	testrun.Slow(t)
	url, admin := fill(t)
	d, c := open(t, url)
	t.Run("reads", func(t *testing.T) { testReads(t, c) })
	t.Run("tables", func(t *testing.T) { testTables(t, c) })
	t.Run("long lists", func(t *testing.T) { testLongLists(t, c, admin) })
	t.Run("indexes", func(t *testing.T) { testIndexes(t, admin) })
	t.Run("no writes", func(t *testing.T) {
		_, err := d.pool.Exec(t.Context(), `DELETE FROM rules`)
		require.ErrorContains(t, err, "read-only transaction")
	})
	t.Run("priority 0", func(t *testing.T) { testPriorityZero(t, url, admin) })
	t.Run("refusals", func(t *testing.T) { testRefusals(t, url, admin) })
}

// Up to Rucio 38, the priority 0 switches a protocol off, and the columns have it as their default.
func testPriorityZero(t *testing.T, url string, admin *pgx.Conn) {
	_, err := admin.Exec(t.Context(), `INSERT INTO rse_protocols (rse_id, scheme, hostname, port, prefix, impl, read_wan)
		SELECT id, 'root', 'zero', 1094, '/', 'x', 0 FROM rses WHERE rse = 'DISK'`)
	require.NoError(t, err)
	for _, tt := range []struct{ version, change, scheme string }{
		{"39.0.0", `ALTER TABLE rse_protocols ALTER read_wan DROP DEFAULT`, "root"},
		{"38.6.0", `ALTER TABLE rse_protocols ALTER read_wan SET DEFAULT 0`, "davs"},
	} {
		_, err := admin.Exec(t.Context(), tt.change)
		require.NoError(t, err)
		d, c := open(t, url)
		version, err := c.Ping(t.Context())
		require.NoError(t, err)
		require.Contains(t, version, tt.version)
		storages, err := d.loadStorages(t.Context())
		require.NoError(t, err)
		require.Equal(t, tt.scheme, storages["DISK"].protocol.Scheme, version)
	}
}

func testReads(t *testing.T, c *client.Client) {
	version, err := c.Ping(t.Context())
	require.NoError(t, err)
	require.Contains(t, version, "39.0.0 in PostgreSQL")
	var ping struct{ Database bool }
	require.NoError(t, c.Call(t.Context(), http.MethodGet, []string{"ping"}, nil, &ping))
	require.True(t, ping.Database)
	for path, want := range map[string]string{
		"accounts/alice/attr":          `[{"key":"admin","value":true},{"key":"country","value":"ch"}]`,
		"accounts/root/attr":           `[]`,
		"accounts/gone/attr":           "GET /accounts/gone/attr: AccountNotFound (404): account gone does not exist",
		"accounts/alice/limits/local":  `{"DISK":1e999}`,
		"accounts/alice/limits/global": `{"tier=1":{"limit":7}}`,
		"scopes":                       `["data"]`,
		"scopes/owner":                 `[{"scope":"data","account":"alice"}]`,
		"rses/DISK/attr":               `{}`,
		"rses/NONE/attr":               "GET /rses/NONE/attr: RSENotFound (404): rse NONE does not exist",
		"rses/NONE":                    "GET /rses/NONE: RSENotFound (404): rse NONE does not exist",
		"export":                       `{"distances":{"DISK":{"TAPE":{"distance":3}}}}`,
		"dids/data/none/dids":          "GET /dids/data/none/dids: DataIdentifierNotFound (404): data:none does not exist",
		"dids/data/all/dids":           `{"scope":"data","name":"set","type":"DATASET","bytes":null,"adler32":null,"md5":null}`,
		"requests":                     "GET /requests: UnsupportedOperation (404): GET /requests is not read from a database",
	} {
		require.Equal(t, want, text(t, c, strings.Split(path, "/")...))
	}
	rse, err := c.GetRSE(t.Context(), "TAPE")
	require.NoError(t, err)
	require.Equal(t, "/TAPE", rse.Protocols[0].Prefix)

	query := client.ReplicaQuery{
		DIDs: []client.DIDName{{Scope: "data", Name: "f000001"}, {Scope: "data", Name: "none"}}, AllStates: true, IgnoreAvailability: true, OnlyOwn: true,
	}
	files, err := all(c.ListReplicas(t.Context(), query))
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.Equal(t, map[string]string{"DISK": "AVAILABLE", "TAPE": "AVAILABLE"}, files[0].States)
	require.Equal(t, map[string][]string{"DISK": {"davs://h:443/DISK/data/6e/e3/f000001"}, "TAPE": {"davs://h:443/TAPE/x/f000001"}}, files[0].RSEs)
	_, err = all(c.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: query.DIDs}))
	require.ErrorContains(t, err, "UnsupportedOperation")
	query.DIDs[0].Name = "set"
	_, err = all(c.ListReplicas(t.Context(), query))
	require.ErrorContains(t, err, "data:set is not a file")

	type details struct {
		Replicas []struct{ RSE, State, Path string }
	}
	asked := map[string]any{"dids": []client.DIDName{{Scope: "data", Name: "f000001"}}, "details": true}
	found, err := all(client.Lines[details](t.Context(), c, []string{"replicas", "exists"}, nil, asked))
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.ElementsMatch(t, []struct{ RSE, State, Path string }{{"DISK", "AVAILABLE", "data/6e/e3/f000001"}, {"TAPE", "AVAILABLE", "/x/f000001"}}, found[0].Replicas)

	days, err := all(c.SummarizeDeclarations(t.Context()))
	require.NoError(t, err)
	require.Len(t, days, 2)
	for _, day := range days {
		require.Equal(t, 1, day.Bad)
		bad, err := all(c.ListDeclarations(t.Context(), client.DeclarationQuery{State: "B", RSE: day.RSE, Since: time.Now().Add(-time.Hour)}))
		require.NoError(t, err)
		require.Len(t, bad, 1)
		require.Equal(t, "f000001", bad[0].Name)
	}
	_, err = all(c.ListDeclarations(t.Context(), client.DeclarationQuery{State: "R"}))
	require.ErrorContains(t, err, "UnsupportedOperation")

	set := []client.DIDName{{Scope: "data", Name: "set"}}
	meta, err := all(c.MetadataOfMany(t.Context(), set, client.OwnMetadata))
	require.NoError(t, err)
	require.Len(t, meta, 1)
	require.Equal(t, `"red"`, string(meta[0]["color"]))
	_, err = all(c.MetadataOfMany(t.Context(), set, "MONGO"))
	require.ErrorContains(t, err, "UnsupportedOperation")
	_, err = all(c.FilesOfMany(t.Context(), []client.DIDName{{Scope: "data", Name: "all"}}))
	require.ErrorContains(t, err, "data:all is not a dataset")
}

// The rows of each table are counted, with those that no read returns.
func testTables(t *testing.T, c *client.Client) {
	counts := map[string]tableCount{}
	for count, err := range client.Lines[tableCount](t.Context(), c, []string{"tables"}, map[string][]string{"scope": {"other"}}, nil) {
		require.NoError(t, err)
		require.Empty(t, count.Error, count.Table)
		counts[count.Table] = count
	}
	for _, want := range []tableCount{
		{Table: "scopes", Records: 2, Hidden: map[string]int64{"deleted": 1}},
		{Table: "rses", Records: 2, Hidden: map[string]int64{}},
		{Table: "contents", Records: 2501, Hidden: map[string]int64{"in a scope that was not asked for": 2501}},
		{Table: "vos", Records: 1, Hidden: map[string]int64{"the state of Rucio's own servers and daemons": 1}},
	} {
		require.Equal(t, want, counts[want.Table])
	}
}

// all reads a list up to its end or an error.
func all[T any](list iter.Seq2[T, error]) (items []T, err error) {
	for item, err := range list {
		if err != nil {
			return items, err
		}
		items = append(items, item)
	}
	return items, nil
}

func testLongLists(t *testing.T, c *client.Client, admin *pgx.Conn) {
	names, last := 0, ""
	for file, err := range c.SearchDIDs(t.Context(), client.DIDSearch{Scope: "data", Type: "file"}) {
		require.NoError(t, err)
		require.Greater(t, file.Name, last)
		last = file.Name
		if names++; names == 1 { // as a server that restarts, or a standby that cancels a query
			_, err := admin.Exec(t.Context(), `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type = 'client backend'`)
			require.NoError(t, err)
		}
	}
	require.Equal(t, 50_000, names)
	collections := 0
	for _, err := range c.SearchDIDs(t.Context(), client.DIDSearch{Scope: "data", Type: "collection"}) {
		require.NoError(t, err)
		collections++
	}
	require.Equal(t, 3, collections)
	files := map[string]bool{}
	// With so many collections, a statement returns only some of the files of each.
	sets := append(slices.Repeat([]client.DIDName{{Scope: "data", Name: "empty"}}, 20), client.DIDName{Scope: "data", Name: "set"})
	for file, err := range c.FilesOfMany(t.Context(), sets) {
		require.NoError(t, err)
		require.Equal(t, "set", file.ParentName)
		require.False(t, files[file.Name], "%s came twice", file.Name)
		files[file.Name] = true
	}
	require.Len(t, files, 2500)
	expressions := map[string]bool{}
	for rule, err := range c.ListRules(t.Context(), map[string]string{"scope": "data"}) {
		require.NoError(t, err)
		require.Equal(t, "CLOSE", rule.Notification)
		expressions[rule.RSEExpression] = true
	}
	require.Len(t, expressions, 10_001)
}

// Statements on tables with billions of rows find theirs by the primary keys.
func testIndexes(t *testing.T, admin *pgx.Conn) {
	scopes, names := []string{"data", "data"}, []string{"f000001", "f000002"}
	for _, one := range []struct {
		sql  string
		args []any
	}{
		{fixedMetadataQuery, []any{scopes, names}},
		{ownMetadataQuery, []any{scopes, names}},
		{replicasQuery, []any{scopes, names}},
		{contentsQuery, []any{scopes, names, scopes, names, 10}},
		{namesQuery, []any{"data", "f02", []string{"F"}, 10}},
		{rulesQuery, []any{"data", "f02", "", "", 0, 10}},
	} {
		rows, err := admin.Query(t.Context(), "EXPLAIN "+one.sql, one.args...)
		require.NoError(t, err)
		plan, err := pgx.CollectRows(rows, pgx.RowTo[string])
		require.NoError(t, err)
		for _, table := range []string{"dids", "contents", "replicas", "rules"} {
			require.NotContains(t, strings.Join(plan, "\n"), "Seq Scan on "+table, one.sql)
		}
	}
}

func testRefusals(t *testing.T, url string, admin *pgx.Conn) {
	refuses := func(url, why string) {
		t.Helper()
		_, err := Open(t.Context(), Config{URL: url})
		require.ErrorContains(t, err, why)
	}
	execute := func(sql string) {
		t.Helper()
		_, err := admin.Exec(t.Context(), sql)
		require.NoError(t, err)
	}
	refuses("postgres://host:port", "wrong setting")
	refuses(url+"&search_path=none", "?search_path=public")
	reader := strings.Replace(url, "postgres@", "reader@", 1)
	refuses(reader, `role "reader" does not exist`)
	execute(documentedRole(t))
	open(t, reader)
	execute(`REVOKE SELECT ON did_meta FROM reader`)
	refuses(reader, "let the role read it")
	execute(`INSERT INTO vos VALUES ('abc')`)
	refuses(url, "several VOs (abc)")
	execute(`CREATE TABLE alembic_version AS SELECT 'a1b2' AS version_num; ALTER TABLE rses DROP COLUMN availability_read`)
	refuses(url, "at revision a1b2")
	execute(`CREATE DATABASE other`)
	refuses(strings.Replace(url, "/postgres?", "/other?", 1), "not Rucio's database")
}

// documentedRole returns the statements of docs/tools/moving-from-rucio.md that make a role.
func documentedRole(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile(testrun.InRepository("docs/tools/moving-from-rucio.md"))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(page), "```sql\n")
	role, _, found := strings.Cut(rest, "```")
	require.True(t, found, "the page has no SQL")
	return strings.ReplaceAll(role, "dev", "public")
}

// A failure after a response has begun ends the response with the reason.
func TestBrokenAnswer(t *testing.T) {
	d := &Database{mux: http.NewServeMux()}
	d.registerRead("GET /dids/{scope}/dids/search", func(_ *http.Request, out io.Writer) error {
		for range writeSize {
			if err := writeLines(out, `{"name":"f"}`); err != nil {
				return err
			}
		}
		return errors.New("the disk is full")
	})
	c, err := client.New(d.ClientConfig())
	require.NoError(t, err)
	list := c.SearchDIDs(t.Context(), client.DIDSearch{Scope: "data"})
	for range list { // who stops early ends the read
		break
	}
	for _, err = range list {
	}
	require.ErrorContains(t, err, "the disk is full")
}
