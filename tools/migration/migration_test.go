package migration

import (
	"context"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestMain(m *testing.M) {
	testrun.AtOnce(4)
	goleak.VerifyTestMain(m)
}

func newSite(t *testing.T) *client.Client {
	t.Helper()
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

func all[T any](t *testing.T, list iter.Seq2[T, error]) (items []T) {
	t.Helper()
	for item, err := range list {
		require.NoError(t, err)
		items = append(items, item)
	}
	return items
}

// pair is a source and the cluster that it is copied to.
type pair struct {
	source, target *client.Client
}

func (p pair) config(t *testing.T) Config {
	return Config{
		Source: p.source, Target: p.target, MaxDelete: 100,
		Refused: func(r Refusal) { t.Errorf("refused: %s", r) },
	}
}

// copied copies, requires that both sides are equal then, and returns what was copied by kind.
func (p pair) copied(t *testing.T) map[string]Count {
	t.Helper()
	report, err := Copy(t.Context(), p.config(t))
	require.NoError(t, err)
	p.requireEqual(t)
	counts := map[string]Count{}
	for _, c := range report.Counts {
		if c.Added+c.Updated+c.Removed+c.Refused > 0 {
			counts[c.Kind] = Count{Added: c.Added, Updated: c.Updated, Removed: c.Removed, Refused: c.Refused}
		}
	}
	return counts
}

func (p pair) requireEqual(t *testing.T) {
	t.Helper()
	require.Empty(t, p.differences(t))
}

func (p pair) differences(t *testing.T) (all []Difference) {
	t.Helper()
	cfg := p.config(t)
	cfg.Differs = func(d Difference) { all = append(all, d) }
	_, err := Compare(t.Context(), cfg)
	require.NoError(t, err)
	return all
}

func did(name string) client.DIDName { return client.DIDName{Scope: "data", Name: name} }

// fill makes a catalogue with an item of each kind.
func fill(t *testing.T, c *client.Client) {
	t.Helper()
	ctx, no := t.Context(), false
	require.NoError(t, c.AddAccount(ctx, "alice", "USER", "alice@example.org"))
	require.NoError(t, c.AddIdentity(ctx, "alice", client.Identity{Identity: "/CN=alice", Type: "X509", Email: "a@example.org"}, ""))
	require.NoError(t, c.AddIdentity(ctx, "alice", client.Identity{Identity: "alice", Type: "USERPASS", Email: "a@example.org"}, "secret word"))
	require.NoError(t, c.Call(ctx, "POST", []string{"accounts", "alice", "attr", "country"}, map[string]string{"value": "de"}, nil))
	require.NoError(t, c.AddScope(ctx, "alice", "data"))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, rse := range []string{"DISK", "TAPE", "FREE"} {
		settings := client.RSESettings{}
		if rse == "FREE" {
			settings.Deterministic = &no
		}
		require.NoError(t, c.AddRSE(ctx, rse, settings))
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "davs", Hostname: "storage.example.org", Port: 443, Prefix: "/" + rse, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
		}))
		require.NoError(t, c.SetRSEAttribute(ctx, rse, "tier", 1))
	}
	require.NoError(t, c.Call(ctx, "POST", []string{"rses", "DISK", "distances", "TAPE"}, distance{3}, nil))
	require.NoError(t, c.Call(ctx, "PUT", []string{"rses", "DISK", "limits"}, map[string]any{"name": "MinFreeSpace", "value": 5}, nil))
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "DISK", 1000))
	require.NoError(t, c.Call(ctx, "POST", []string{"accountlimits", "global", "alice", "tier=1"}, map[string]int{"bytes": -1}, nil))

	require.NoError(t, c.AddReplicas(ctx, "DISK", []client.NewFile{
		{Scope: "data", Name: "a", Bytes: 1, Adler32: "00000001", Meta: map[string]any{"events": 7, "guid": "8b9d4d0e5f0c4a9a8d2f3f1c2b3a4d5e"}},
		{Scope: "data", Name: "b/b", Bytes: 2, MD5: "0cc175b9c0f1b6a831c399e269772661"},
		{Scope: "data", Name: "c", Bytes: 3},
	}))
	require.NoError(t, c.AddReplicas(ctx, "TAPE", []client.NewFile{{Scope: "data", Name: "a", Bytes: 1, Adler32: "00000001", State: "U"}}))
	require.NoError(t, c.AddReplicas(ctx, "FREE", []client.NewFile{
		{Scope: "data", Name: "c", Bytes: 3, PFN: "davs://storage.example.org:443/FREE/any/where"},
	}))
	require.NoError(t, c.AddDIDs(ctx, []client.NewDID{
		{Scope: "data", Name: "set", Type: "DATASET", Account: "alice", Meta: map[string]any{"project": "p", "mine": map[string]int{"x": 1}}},
		{Scope: "data", Name: "open", Type: "DATASET", Lifetime: time.Hour},
		{Scope: "data", Name: "all", Type: "CONTAINER", Monotonic: true},
	}))
	require.NoError(t, c.AttachMany(ctx, []client.Attachment{
		{Scope: "data", Name: "set", Children: []client.DIDName{did("a"), did("b/b")}},
		{Scope: "data", Name: "all", Children: []client.DIDName{did("set")}},
	}, false))
	require.NoError(t, c.SetOpen(ctx, did("set"), false))
	_, err := c.AddRules(ctx, []client.DIDName{did("set")}, client.NewRule{
		Copies: 1, RSEExpression: "DISK", Account: "alice", Comment: "keep", Grouping: "DATASET", Lifetime: time.Hour, Notify: "C",
	})
	require.NoError(t, err)
}

// Everything is copied, and a second run changes nothing.
func TestCopy(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	report, err := Compare(t.Context(), p.config(t))
	require.NoError(t, err)
	require.Positive(t, report.Differences())
	require.Equal(t, []string{"alice for alice"}, report.Users)

	counts := p.copied(t)
	for kind, added := range map[string]int64{
		"account": 1, "account attribute": 1, "identity": 1, "scope": 1, "RSE": 3, "RSE attribute": 3, "protocol": 3, "RSE limit": 1,
		"distance": 1, "account limit": 1, "global account limit": 1, kindFile: 3, kindReplica: 5, kindCollection: 3, kindAttachment: 3, kindRule: 1,
	} {
		require.Equal(t, added, counts[kind].Added, kind)
	}
	require.Empty(t, p.copied(t), "the second run has nothing to do")

	set, err := p.target.GetDID(t.Context(), did("set"))
	require.NoError(t, err)
	require.Equal(t, "alice", set.Account)
	require.False(t, set.Open)
	require.EqualValues(t, 3, *set.Bytes)
	rules := all(t, p.target.RulesOf(t.Context(), did("set")))
	require.Len(t, rules, 1)
	require.Equal(t, ruleOK, rules[0].State)
	require.Equal(t, "CLOSE", rules[0].Notification)
	meta, err := p.target.Metadata(t.Context(), did("a"))
	require.NoError(t, err)
	require.EqualValues(t, "7", meta["events"])
}

// Changes at the source between two runs reach the target.
func TestChanges(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	p.copied(t)
	c, ctx, no := p.source, t.Context(), false
	for _, step := range []struct {
		name   string
		change func() error
	}{
		{"account", func() error {
			return c.Call(ctx, "PUT", []string{"accounts", "alice"}, map[string]string{"email": "b@example.org"}, nil)
		}},
		{"RSE", func() error {
			return c.Call(ctx, "PUT", []string{"rses", "TAPE"}, map[string]any{"availability_write": false}, nil)
		}},
		{"RSE attribute", func() error { return c.SetRSEAttribute(ctx, "DISK", "tier", 2) }},
		{"RSE limit", func() error {
			return c.Call(ctx, "PUT", []string{"rses", "DISK", "limits"}, map[string]any{"name": "MinFreeSpace", "value": 6}, nil)
		}},
		{"distance", func() error {
			return c.Call(ctx, "PUT", []string{"rses", "DISK", "distances", "TAPE"}, distance{4}, nil)
		}},
		{"protocol", func() error {
			return c.Call(ctx, "PUT", []string{"rses", "DISK", "protocols", "davs", "storage.example.org", "443"}, map[string]any{"prefix": "/new"}, nil)
		}},
		{"account limit", func() error { return c.SetAccountLimit(ctx, "alice", "DISK", -1) }},
		{"state", func() error {
			return c.UpdateStates(ctx, "TAPE", []client.NewState{{Scope: "data", Name: "a", State: "A"}})
		}},
		{"temporary state", func() error {
			return c.UpdateStates(ctx, "DISK", []client.NewState{{Scope: "data", Name: "c", State: "T"}})
		}},
		{"path", func() error {
			return c.UpdateStates(ctx, "FREE", []client.NewState{{Scope: "data", Name: "c", State: "A", Path: "/else/where"}})
		}},
		{"metadata", func() error {
			return c.SetMetadata(ctx, did("set"), map[string]any{"project": "q", "mine": 2, "new": nil})
		}},
		{"metadata of a file", func() error { return c.SetMetadata(ctx, did("a"), map[string]any{"events": 8, "own": "x"}) }},
		{"lifetime", func() error { return c.SetLifetime(ctx, did("open"), nil) }},
		{"open", func() error { return c.SetOpen(ctx, did("set"), true) }},
		{"close", func() error { return c.SetOpen(ctx, did("open"), false) }},
		{"attach", func() error { return c.Attach(ctx, did("set"), []client.DIDName{did("c")}) }},
		{"rule", func() error {
			rule := all(t, c.RulesOf(ctx, did("set")))[0]
			comment, lifetime := "keep longer", 48*time.Hour
			return c.UpdateRule(ctx, rule.ID, client.RuleUpdate{Comment: &comment, Lifetime: &lifetime, Locked: &no})
		}},
	} {
		t.Run(step.name, func(t *testing.T) {
			require.NoError(t, step.change())
			require.NotEmpty(t, p.copied(t))
		})
	}
}

// Items removed at the source are removed at the target, but never more than allowed.
func TestRemovals(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	p.copied(t)
	c, ctx, past := p.source, t.Context(), -time.Second
	remove := func(parts ...string) func() error {
		return func() error { return c.Call(ctx, "DELETE", parts, nil, nil) }
	}
	for _, step := range []struct {
		name   string
		change func() error
	}{
		{"detach", func() error { return c.Detach(ctx, did("set"), []client.DIDName{did("b/b")}) }},
		{"replica", func() error { return c.DeleteReplicas(ctx, "TAPE", []client.DIDName{did("a")}) }},
		{"own metadata", func() error { return c.DeleteMetadata(ctx, did("set"), "mine") }},
		{"rule", func() error {
			return c.UpdateRule(ctx, all(t, c.RulesOf(ctx, did("set")))[0].ID, client.RuleUpdate{Lifetime: &past})
		}},
		{"dataset", func() error { return c.SetLifetime(ctx, did("set"), &past) }}, // before its last file, which would end it too
		{"file", func() error { return c.DeleteReplicas(ctx, "DISK", []client.DIDName{did("a")}) }},
		{"distance", remove("rses", "DISK", "distances", "TAPE")},
		{"protocol", remove("rses", "DISK", "protocols", "davs")},
		{"attribute", func() error { return c.DeleteRSEAttribute(ctx, "DISK", "tier") }},
		{"limit", func() error { return c.DeleteAccountLimit(ctx, "alice", "DISK") }},
		{"RSE", remove("rses", "TAPE")},
		{"identity", func() error {
			return c.Call(ctx, "DELETE", []string{"accounts", "alice", "identities"}, map[string]string{"identity": "/CN=alice", "authtype": "X509"}, nil)
		}},
		{"account", remove("accounts", "alice")},
	} {
		t.Run(step.name, func(t *testing.T) {
			require.NoError(t, step.change())
			cfg := p.config(t)
			cfg.MaxDelete = 0
			report, err := Copy(ctx, cfg)
			require.ErrorIs(t, err, ErrTooManyRemovals)
			require.True(t, report.RemovedNothing)
			require.NotEmpty(t, p.copied(t))
		})
	}

	deletions := all(t, p.target.Changes(ctx, client.ChangeQuery{Kinds: "replica.deleted", Present: true}))
	require.NotEmpty(t, deletions)
	for _, e := range deletions {
		require.NotEqual(t, client.CauseRequest, e.Cause, "a restore would bring back %s at %s", e.Name, e.RSE)
	}

	files := all(t, p.target.SearchDIDs(ctx, client.DIDSearch{Scope: "data", Type: "file"}))
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = f.Name
	}
	require.Equal(t, []string{"b/b", "c"}, slices.Sorted(slices.Values(names)))
}

// A rule is copied although the limit of its account has been lowered, and ends if it locks a replica that
// is gone at the source.
func TestRulesOverTheLimitAreCopied(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	require.NoError(t, p.source.SetAccountLimit(ctx, "alice", "DISK", 0))
	require.NoError(t, p.source.AddReplicas(ctx, "TAPE", []client.NewFile{{Scope: "data", Name: "c", Bytes: 3}}))
	require.NoError(t, p.source.SetAccountLimit(ctx, "root", "TAPE", -1))
	p.copied(t)
	require.Equal(t, ruleOK, all(t, p.target.RulesOf(ctx, did("set")))[0].State)

	_, err := p.target.AddRules(ctx, []client.DIDName{did("c")}, client.NewRule{Copies: 1, RSEExpression: "TAPE"})
	require.NoError(t, err)
	require.NoError(t, p.source.DeleteReplicas(ctx, "TAPE", []client.DIDName{did("c")}))
	p.copied(t)
	require.Empty(t, all(t, p.target.RulesOf(ctx, did("c"))))
}

// A mover at the target may take a replica after it was compared. That is no reason to end the rules of its file.
func TestReplicaThatAMoverDeletesEndsNoRule(t *testing.T) {
	t.Parallel()
	target, ctx := newSite(t), t.Context()
	fill(t, target)
	require.NoError(t, target.UpdateStates(ctx, "TAPE", []client.NewState{{Scope: "data", Name: "a", State: "B"}}))
	jobs, err := target.LeaseDeletions(ctx, client.Lease{Limit: 1, Seconds: 600, KeepsLastCopies: true})
	require.NoError(t, err)
	require.Len(t, jobs, 1)
	require.NoError(t, (&fileCopier{&run{target: target}}).removeReplica(ctx, did("a"), "TAPE"))
	require.Len(t, all(t, target.RulesOfFile(ctx, did("a"))), 1)
}

// Earlier versions have copied rules without their notification, which no request changes.
func TestNotificationOfRules(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	p.copied(t)
	ctx, past := t.Context(), -time.Second
	require.NoError(t, p.target.UpdateRule(ctx, all(t, p.target.RulesOf(ctx, did("set")))[0].ID, client.RuleUpdate{Lifetime: &past}))
	_, err := p.target.AddRules(ctx, []client.DIDName{did("set")}, client.NewRule{
		Copies: 1, RSEExpression: "DISK", Account: "alice", Comment: "keep", Lifetime: time.Hour,
	})
	require.NoError(t, err)
	require.Equal(t, map[string]Count{kindRule: {Added: 1, Updated: 1}}, p.copied(t))
	require.Equal(t, "CLOSE", all(t, p.target.RulesOf(ctx, did("set")))[0].Notification)
}

// The target's rules wait for the same copies as the source's, and are satisfied once these are there.
func TestCopiesUnderWay(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	for _, rse := range []string{"DISK", "TAPE", "FREE"} {
		require.NoError(t, p.source.SetAccountLimit(ctx, "root", rse, -1))
	}
	files, names := make([]client.NewFile, 10), make([]client.DIDName, 10)
	for i := range files {
		names[i] = did("file" + string(rune('0'+i)))
		files[i] = client.NewFile{Scope: "data", Name: names[i].Name, Bytes: 1}
	}
	require.NoError(t, p.source.AddReplicas(ctx, "DISK", files))
	_, err := p.source.AddRules(ctx, names, client.NewRule{Copies: 2, RSEExpression: "tier=1"})
	require.NoError(t, err)
	p.copied(t)
	require.Equal(t, "REPLICATING", all(t, p.target.RulesOf(ctx, names[0]))[0].State)

	for file, err := range p.source.ListReplicas(ctx, client.ReplicaQuery{DIDs: names, AllStates: true}) {
		require.NoError(t, err)
		for rse, state := range file.States {
			if state == stateCopying {
				require.NoError(t, p.source.UpdateStates(ctx, rse, []client.NewState{{Scope: "data", Name: file.Name, State: "A"}}))
			}
		}
	}
	p.copied(t)
	for _, name := range names {
		require.Equal(t, ruleOK, all(t, p.target.RulesOf(ctx, name))[0].State)
	}
}

// A name that another file has taken at the source is free at the target after one run, and taken after two.
func TestNameReusedAtTheSource(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	p.copied(t)
	require.NoError(t, p.source.DeleteReplicas(t.Context(), "FREE", []client.DIDName{did("c")}))
	require.NoError(t, p.source.DeleteReplicas(t.Context(), "DISK", []client.DIDName{did("c")}))
	require.NoError(t, p.source.AddReplicas(t.Context(), "TAPE", []client.NewFile{{Scope: "data", Name: "c", Bytes: 99}}))
	_, err := Copy(t.Context(), p.config(t))
	require.NoError(t, err)
	require.Equal(t, map[string]Count{kindFile: {Added: 1}, kindReplica: {Added: 1}}, p.copied(t))
}

// Of other scopes than those that are asked for, only the names are copied.
func TestScopes(t *testing.T) {
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	require.NoError(t, p.source.AddScope(t.Context(), "root", "more"))
	require.NoError(t, p.source.AddDID(t.Context(), client.DIDName{Scope: "more", Name: "set"}, "DATASET"))
	cfg := p.config(t)
	cfg.Scopes = []string{"more"}
	_, err := Copy(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, all(t, p.target.SearchDIDs(t.Context(), client.DIDSearch{Scope: "more"})), 1)
	require.Empty(t, all(t, p.target.SearchDIDs(t.Context(), client.DIDSearch{Scope: "data"})))
	p.copied(t)
}

// Files that have another path here, because the path algorithms differ, are reported.
func TestPathAlgorithm(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	setting := []string{"cluster", "settings", "default-path-algorithm"}
	require.NoError(t, p.target.Call(t.Context(), "PUT", setting, map[string]string{"value": "identity"}, nil))
	_, err := Copy(t.Context(), p.config(t))
	require.NoError(t, err)
	cfg := p.config(t)
	var differences []string
	cfg.Differs = func(d Difference) { differences = append(differences, d.String()) }
	_, err = Compare(t.Context(), cfg)
	require.NoError(t, err)
	require.Contains(t, strings.Join(differences, "\n"), "replica data:c at DISK: differs: AVAILABLE /data/c instead of AVAILABLE /data/")
}

// A run that was interrupted is finished by the next one.
func TestInterruption(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	for _, at := range []string{"RSE", kindFile, kindCollection, kindAttachment, kindRule} {
		ctx, cancel := context.WithCancel(t.Context())
		cfg := p.config(t)
		cfg.Progress = func(kind string, _ int64) {
			if kind == at {
				cancel()
			}
		}
		_, err := Copy(ctx, cfg)
		require.ErrorIs(t, err, context.Canceled, at)
	}
	require.NotEmpty(t, p.copied(t))
}

func TestConfig(t *testing.T) {
	t.Parallel()
	p := pair{newSite(t), nil}
	_, err := Copy(t.Context(), Config{Source: p.source})
	require.ErrorIs(t, err, ErrConfig)
	_, err = Copy(t.Context(), Config{Source: p.source, Target: p.source, Clients: 99})
	require.ErrorIs(t, err, ErrConfig)
	_, err = Copy(t.Context(), Config{Source: p.source, Target: p.source, MaxDelete: -1})
	require.ErrorIs(t, err, ErrConfig)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Copy(ctx, Config{Source: p.source, Target: p.source})
	require.ErrorIs(t, err, context.Canceled)
}
