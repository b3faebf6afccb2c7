package migration

import (
	"context"
	"flag"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/tools/migration"
	"github.com/dapple-catalogue/dapple/tools/ruciodb"
)

const (
	scope = "data"
	files = 250 // in each dataset; Rucio needs much longer per file for more at a time
)

var datasets = flag.Int("datasets", 40, "number of datasets of 250 files in Rucio; .ci/run has fewer")

// TestFromRucio copies 10,000 files with their rules from a real Rucio while clients write to it, over its API
// and from its database. Once they have stopped, the next copy makes both sides equal. At last, it moves a catalogue
// back that was used for a while.
func TestFromRucio(t *testing.T) {
	rucio := testrucio.Start(t, 2)
	api := connect(t, client.Config{URLs: []string{rucio.URL}, User: testrucio.User, Password: testrucio.Password})
	prepare(t, api)
	addSpecial(t, api)
	database := openDatabase(t, rucio.Database)
	reader := connect(t, database.ClientConfig())

	var writes atomic.Int64
	t.Run("API", func(t *testing.T) { converge(t, api, 0, &writes, api, reader) })
	t.Run("database", func(t *testing.T) { converge(t, api, 100_000, &writes, reader) })
	t.Run("reads", func(t *testing.T) { compareReads(t, rucio, database) })
	t.Run("back", func(t *testing.T) { returnToRucio(t, rucio, api, reader) })
	t.Run("states", func(t *testing.T) { everyState(t, rucio, api, reader) })
	t.Run("history", func(t *testing.T) { keepLocks(t, rucio) })
}

// openDatabase reads Rucio's database as a role that may do nothing else.
func openDatabase(t testing.TB, url string) *ruciodb.Database {
	t.Helper()
	admin, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	_, err = admin.Exec(t.Context(), `CREATE ROLE reader LOGIN; GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader`)
	require.NoError(t, err)
	require.NoError(t, admin.Close(t.Context()))
	database, err := ruciodb.Open(t.Context(), ruciodb.Config{URL: url, User: "reader"})
	require.NoError(t, err)
	t.Cleanup(database.Close)
	return database
}

// converge copies from the first source into a new cluster while clients write to Rucio, beginning with a
// round of writes. At the end all sources must be equal to the copy.
func converge(t *testing.T, rucio *client.Client, round int, writes *atomic.Int64, sources ...*client.Client) {
	target := connect(t, client.Config{URLs: testcluster.Start(t, 1).URLs(), User: testcluster.User, Password: testcluster.Password})
	writer, writing := errgroup.WithContext(t.Context())
	enough := make(chan struct{})
	writer.Go(func() error { return write(writing, rucio, round, writes, enough) })

	cfg := migration.Config{Source: sources[0], Target: target, MaxDelete: 1000, FixedMetadata: true}
	cfg.Refused = func(r migration.Refusal) { t.Logf("while clients write: %s", r) }
	for before := writes.Load(); writes.Load() == before; { // a copy may take less time than a write
		report, err := migration.Copy(writing, cfg)
		require.NoError(t, err, "writes: %v", context.Cause(writing))
		require.Len(t, report.Hints, 2)
		require.Contains(t, report.Hints[0], "/config/dapple/empty_list_for_unknown_dids")
		require.Contains(t, report.Hints[1], "NONDET may be scratch space or a cache")
		t.Logf("copy beside writes: %+v", report)
	}
	close(enough)
	require.NoError(t, writer.Wait())

	cfg.Refused = func(r migration.Refusal) { t.Errorf("after the last write: %s", r) }
	report, err := migration.Copy(t.Context(), cfg)
	require.NoError(t, err)
	t.Logf("last copy, after %d writes: %+v", writes.Load(), report)

	cfg.Differs = func(d migration.Difference) {
		if d.Kind != "tombstone" || cfg.Source == sources[0] { // a copy through the API lacks them
			t.Errorf("after the last copy: %s", d)
		}
	}
	for _, cfg.Source = range sources {
		report, err = migration.Compare(t.Context(), cfg)
		require.NoError(t, err)
		t.Logf("comparison: %+v", report)
		compared := map[string]int64{}
		for _, c := range report.Counts {
			compared[c.Kind] = c.Compared
		}
		require.GreaterOrEqual(t, compared["file"], int64(*datasets*files))
		require.GreaterOrEqual(t, compared["rule"], int64(*datasets))
		require.EqualValues(t, 1, compared["subscription"])
	}
	requireDeclarations(t, target)
}

// requireDeclarations requires the declarations of declare.
func requireDeclarations(t *testing.T, c *client.Client) {
	t.Helper()
	found := map[string]int{}
	for _, state := range []string{"B", "S"} {
		for d, err := range c.ListDeclarations(t.Context(), client.DeclarationQuery{State: state, RSE: "DISK"}) {
			require.NoError(t, err)
			found[d.State+" "+d.Name]++
		}
	}
	require.Equal(t, map[string]int{"BAD bad": 1, "SUSPICIOUS suspicious": 2}, found)
	for s, err := range c.SummarizeDeclarations(t.Context()) {
		require.NoError(t, err)
		require.Equal(t, map[bool]string{true: "lost", false: "slow"}[s.Bad > 0], *s.Reason)
	}
}

func connect(t testing.TB, cfg client.Config) *client.Client {
	t.Helper()
	cfg.Account, cfg.Timeout = "root", 5*time.Minute
	c, err := client.New(cfg)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// prepare fills Rucio with datasets of files, a container, and a rule for each dataset.
func prepare(t testing.TB, c *client.Client) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, c.AddAccount(ctx, "alice", "USER", "alice@example.org"))
	require.NoError(t, c.AddScope(ctx, "alice", scope))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, rse := range []string{"DISK", "TAPE"} {
		require.NoError(t, c.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "davs", Hostname: "storage.example.org", Port: 443, Prefix: "/" + rse, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
		}))
		require.NoError(t, c.SetRSEAttribute(ctx, rse, "tier", "1"))
		require.NoError(t, c.SetAccountLimit(ctx, "alice", rse, -1))
	}
	require.NoError(t, c.AddDID(ctx, did("all"), "CONTAINER"))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(4)
	for n := range *datasets {
		g.Go(func() error { return addDataset(ctx, c, n) })
	}
	require.NoError(t, g.Wait())
	declare(t, c)
	subscribe(t, c)
	require.NoError(t, c.SetAccountLimit(t.Context(), "root", "TAPE", -1))
	// The account could no longer make these rules.
	require.NoError(t, c.SetAccountLimit(t.Context(), "alice", "DISK", 1))
}

// declare declares a replica bad, and another one suspicious, twice.
func declare(t testing.TB, c *client.Client) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, c.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: scope, Name: "bad", Bytes: 1}, {Scope: scope, Name: "suspicious", Bytes: 1}}))
	_, err := c.DeclareBadAt(ctx, "DISK", []client.DIDName{did("bad")}, "lost")
	require.NoError(t, err)
	var pfns []string
	for file, err := range c.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{did("suspicious")}}) {
		require.NoError(t, err)
		pfns = file.RSEs["DISK"]
	}
	for range 2 {
		require.NoError(t, c.Call(ctx, "POST", []string{"replicas", "suspicious"}, map[string]any{"pfns": pfns, "reason": "slow"}, nil))
	}
}

// subscribe adds a subscription that matches new datasets. Nothing makes its rules in Rucio, so that those
// which the target makes have to go again.
func subscribe(t testing.TB, c *client.Client) {
	t.Helper()
	require.NoError(t, c.Call(t.Context(), "POST", []string{"subscriptions", "alice", "new data"}, map[string]any{"options": map[string]any{
		"filter": map[string]any{"scope": []string{scope}, "pattern": "more.*"}, "comments": "why", "lifetime": 3, "retroactive": false,
		"replication_rules": []any{map[string]any{"copies": "*", "rse_expression": "TAPE", "activity": "User Subscriptions"}},
	}}, nil))
}

func did(name string) client.DIDName { return client.DIDName{Scope: scope, Name: name} }

// addDataset adds a dataset with its files and a rule. Every fourth one is closed.
func addDataset(ctx context.Context, c *client.Client, n int) error {
	set := did(fmt.Sprintf("set%04d", n))
	var (
		added []client.NewFile
		names []client.DIDName
	)
	for i := range files {
		name := fmt.Sprintf("%s/file%04d", set.Name, i)
		added = append(added, client.NewFile{Scope: scope, Name: name, Bytes: uint64(i), Adler32: fmt.Sprintf("%08x", i)})
		names = append(names, did(name))
	}
	err := c.AddReplicas(ctx, "DISK", added)
	if err == nil {
		err = c.AddDIDs(ctx, []client.NewDID{{Scope: scope, Name: set.Name, Type: "DATASET", Meta: map[string]any{"project": "p"}, Children: names}})
	}
	if err == nil {
		_, err = c.AddRules(ctx, []client.DIDName{set}, client.NewRule{Copies: 1, RSEExpression: "DISK", Account: "alice", Grouping: "DATASET"})
	}
	if err == nil {
		err = c.Attach(ctx, did("all"), []client.DIDName{set})
	}
	if err == nil && n%4 == 0 {
		err = c.SetOpen(ctx, set, false)
	}
	return err
}

// write makes every kind of change to the catalogue until enough is closed. It finishes its last
// round, since a later writer needs what the round gives back. It waits for each answer, because
// Rucio completes a request even if the client has gone. The first round has an even number.
func write(ctx context.Context, c *client.Client, round int, writes *atomic.Int64, enough <-chan struct{}) error {
	for n := round; ; n++ {
		select {
		case <-enough:
			return nil
		default:
		}
		for _, step := range steps(ctx, c, n) {
			if err := step(); err != nil {
				return fmt.Errorf("write %d: %w", writes.Load(), err)
			}
			writes.Add(1)
		}
	}
}

// steps are the writes of one round. Each second round takes back what the one before has added.
func steps(ctx context.Context, c *client.Client, n int) []func() error {
	set, name := did(fmt.Sprintf("set%04d", n%*datasets)), func(kind string, n int) string { return fmt.Sprintf("%s%06d", kind, n) }
	past, rule := -time.Minute, ""
	all := []func() error{
		func() error {
			return c.AddReplicas(ctx, "TAPE", []client.NewFile{
				{Scope: scope, Name: name("file", n), Bytes: 1, Adler32: "00000001"}, {Scope: scope, Name: name("free", n), Bytes: 1},
			})
		},
		func() error {
			return c.AddDIDs(ctx, []client.NewDID{{Scope: scope, Name: name("more", n), Type: "DATASET", Children: []client.DIDName{did(name("file", n))}}})
		},
		func() error {
			ids, err := c.AddRules(ctx, []client.DIDName{did(name("more", n))}, client.NewRule{Copies: 1, RSEExpression: "TAPE", Grouping: "DATASET"})
			if err == nil {
				rule = ids[0]
			}
			return err
		},
		func() error { return c.SetMetadata(ctx, set, map[string]any{"project": fmt.Sprint("p", n), "own": n}) },
		func() error { return c.Detach(ctx, did("all"), []client.DIDName{set}) },
		func() error {
			file := fmt.Sprintf("%s/file%04d", set.Name, n / *datasets % files)
			return c.UpdateStates(ctx, "DISK", []client.NewState{{Scope: scope, Name: file, State: "U"}})
		},
		func() error { return c.SetOpen(ctx, did(name("more", n)), false) },
		func() error { return c.Attach(ctx, did("all"), []client.DIDName{set}) },
	}
	if n%2 == 0 {
		return all
	}
	return append(all,
		func() error { return c.UpdateRule(ctx, rule, client.RuleUpdate{Lifetime: &past}) },
		func() error { return c.SetLifetime(ctx, did(name("more", n-1)), &past) },
		func() error { return c.DeleteReplicas(ctx, "TAPE", []client.DIDName{did(name("free", n-1))}) },
	)
}
