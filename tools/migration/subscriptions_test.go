package migration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestSubscriptions(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	path := []string{"subscriptions", "alice", "new data"}
	change := func(method string, options map[string]any) func() error {
		return func() error { return p.source.Call(ctx, method, path, map[string]any{"options": options}, nil) }
	}
	options := map[string]any{
		"filter": map[string]any{"scope": []string{"data"}, "pattern": "new.*"}, "comments": "why", "lifetime": nil, "retroactive": false, "priority": 2,
		"replication_rules": []any{map[string]any{"copies": "*", "rse_expression": "DISK", "activity": "User Subscriptions", "lifetime": 86400}},
	}
	require.NoError(t, change("POST", options)())
	require.Equal(t, Count{Added: 1}, p.copied(t)["subscription"])
	require.Len(t, all(t, p.target.RulesOf(ctx, did("set"))), 1, "it must make no rules for what is copied")
	only := func() client.Subscription {
		list := all(t, p.target.ListSubscriptions(ctx))
		require.Len(t, list, 1)
		return list[0]
	}
	require.Equal(t, all(t, p.source.ListSubscriptions(ctx))[0], only())

	for _, step := range []struct {
		name   string
		change func() error
		counts Count
	}{
		{"nothing", change("PUT", map[string]any{}), Count{}},
		{"filter", change("PUT", map[string]any{"filter": map[string]any{"scope": []string{"data"}}}), Count{Updated: 1}},
		{"end", change("PUT", map[string]any{"lifetime": 0.5}), Count{Updated: 1}},
		{"stop", change("PUT", map[string]any{"state": "I"}), Count{Removed: 1}},
		{"start", change("PUT", map[string]any{"lifetime": false}), Count{Updated: 1}},
	} {
		t.Run(step.name, func(t *testing.T) {
			require.NoError(t, step.change())
			if step.name == "end" {
				require.Regexp(t, `^(.*) instead of (.*) until .* UTC$`, p.differences(t)[0].Detail)
			}
			require.Equal(t, step.counts, p.copied(t)["subscription"])
			if step.name == "end" {
				require.WithinDuration(t, time.Now().Add(12*time.Hour), parseTime(stringOrEmpty(only().ExpiresAt)), timeTolerance)
			}
		})
	}
	require.Nil(t, only().ExpiresAt)
}

// A subscription makes its rule for a dataset that is copied. If the source has no such rule, it goes at once.
func TestRulesOfSubscriptions(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	require.NoError(t, p.source.Call(ctx, "POST", []string{"subscriptions", "alice", "all"}, map[string]any{"options": map[string]any{
		"filter": map[string]any{"scope": []string{"data"}}, "comments": "", "lifetime": nil, "retroactive": false,
		"replication_rules": []any{map[string]any{"copies": 1, "rse_expression": "DISK", "activity": "User Subscriptions"}},
	}}, nil))
	p.copied(t)
	past := -time.Second
	for _, name := range []string{"new", "unwanted"} {
		require.NoError(t, p.source.AddDID(ctx, did(name), "DATASET"))
		require.NoError(t, p.source.Attach(ctx, did(name), []client.DIDName{did("a")}))
	}
	require.NoError(t, p.source.UpdateRule(ctx, all(t, p.source.RulesOf(ctx, did("unwanted")))[0].ID, client.RuleUpdate{Lifetime: &past}))
	require.Equal(t, Count{Removed: 1}, p.copied(t)[kindRule])
	require.Len(t, all(t, p.target.RulesOf(ctx, did("new"))), 1)
	require.Empty(t, all(t, p.target.RulesOf(ctx, did("unwanted"))))
}
