package migration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// declarations returns how often replicas are declared with a state and reason.
func declarations(t *testing.T, c *client.Client) map[string]int {
	t.Helper()
	found := map[string]int{}
	for _, s := range all(t, c.SummarizeDeclarations(t.Context())) {
		found[s.RSE+" BAD "+stringOrEmpty(s.Reason)] += s.Bad
		found[s.RSE+" SUSPICIOUS "+stringOrEmpty(s.Reason)] += s.Suspicious
	}
	for key, count := range found {
		if count == 0 {
			delete(found, key)
		}
	}
	return found
}

func TestDeclarations(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	suspect := func(reason, rse string, names ...client.DIDName) {
		not, err := p.source.DeclareSuspiciousAt(ctx, rse, names, reason)
		require.NoError(t, err)
		require.Empty(t, not)
	}
	_, err := p.source.DeclareBadAt(ctx, "DISK", []client.DIDName{did("c")}, "lost")
	require.NoError(t, err)
	suspect("slow", "DISK", did("a"), did("b/b"))
	suspect("slow", "DISK", did("a"))
	suspect("no answer", "FREE", did("c"))
	suspect("timeout", "FREE", did("c"))

	require.Equal(t, Count{Added: 6}, p.copied(t)[kindDeclaration])
	require.Equal(t, map[string]int{"DISK BAD lost": 1, "DISK SUSPICIOUS slow": 3, "FREE SUSPICIOUS ": 2}, declarations(t, p.target),
		"a reason is copied if it was the only one on that day")
	require.Empty(t, p.copied(t))

	suspect("slow", "DISK", did("a"))
	require.Equal(t, map[string]Count{kindDeclaration: {Added: 1}}, p.copied(t))

	// One that is available again is no longer bad, and one that is gone is nothing any more.
	require.NoError(t, p.source.UpdateStates(ctx, "DISK", []client.NewState{{Scope: "data", Name: "c", State: "A"}}))
	require.NoError(t, p.source.DeleteReplicas(ctx, "FREE", []client.DIDName{did("c")}))
	require.Equal(t, map[string]Count{kindReplica: {Updated: 1, Removed: 1}}, p.copied(t))
	require.Empty(t, all(t, p.target.ListDeclarations(ctx, client.DeclarationQuery{State: "B"})))
}

// Of other scopes than those that are asked for, no replicas are declared.
func TestDeclarationsOfScopes(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	p.copied(t)
	_, err := p.source.DeclareBadAt(t.Context(), "DISK", []client.DIDName{did("c")}, "lost")
	require.NoError(t, err)
	require.NoError(t, p.source.AddScope(t.Context(), "root", "more"))
	cfg := p.config(t)
	cfg.Scopes = []string{"more"}
	_, err = Copy(t.Context(), cfg)
	require.NoError(t, err)
	require.Empty(t, all(t, p.target.ListDeclarations(t.Context(), client.DeclarationQuery{State: "B"})))
	counts := p.copied(t)
	require.Equal(t, []Count{{Updated: 1}, {Added: 1}}, []Count{counts[kindReplica], counts[kindDeclaration]})
}
