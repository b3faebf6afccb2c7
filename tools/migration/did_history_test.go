package migration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Data keep their age and their last access, and rules their age.
func TestHistory(t *testing.T) {
	t.Parallel()
	const (
		first  = "Fri, 01 Jan 2016 10:00:00 UTC"
		second = "Sun, 01 Jan 2017 10:00:00 UTC"
		third  = "Mon, 01 Jan 2018 10:00:00 UTC"
	)
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	past := map[string]any{keyCreated: first, keyUpdated: third, keyAccessed: second, keyAccesses: 5}
	for _, name := range []string{"a", "c", "all", "open"} {
		require.NoError(t, p.source.SetMetadata(ctx, did(name), past))
	}
	require.NoError(t, p.source.SetMetadata(ctx, did("set"), map[string]any{keyCreated: first, keyUpdated: third, keyClosed: second}))
	made := first
	rule := all(t, p.source.RulesOf(ctx, did("set")))[0]
	require.NoError(t, p.source.UpdateRule(ctx, rule.ID, client.RuleUpdate{CreatedAt: &made}))

	p.copied(t)
	requirePast := func(name string, want map[string]string) {
		t.Helper()
		meta, err := p.target.Metadata(ctx, did(name))
		require.NoError(t, err)
		for key, value := range want {
			require.Equal(t, value, fmt.Sprint(meta[key]), "%s of %s", key, name)
		}
	}
	for _, name := range []string{"a", "c", "all", "open"} { // a has other metadata, which come later
		requirePast(name, map[string]string{keyCreated: first, keyUpdated: third, keyAccessed: second, keyAccesses: "5"})
	}
	requirePast("set", map[string]string{keyCreated: first, keyUpdated: third, keyClosed: second})
	require.Equal(t, first, all(t, p.target.RulesOf(ctx, did("set")))[0].CreatedAt)

	// An item copied without its history gets the history later, and later accesses at the target are kept.
	require.NoError(t, p.target.SetMetadata(ctx, did("a"), map[string]any{keyCreated: third, keyAccessed: third}))
	require.Equal(t, []Difference{{kindFile, "data:a", Update, "created_at, updated_at"}}, p.differences(t))
	p.copied(t)
	requirePast("a", map[string]string{keyCreated: first, keyAccessed: third})
}

// A time that is left out must still count as equal when the target has written its own.
func TestRecentTimeIsCopied(t *testing.T) {
	r := &run{system: targetInfo{historyKeys: []string{keyCreated}}}
	made := time.Now().Add(-50 * time.Second).UTC().Format(timeLayouts[0])
	require.Equal(t, map[string]any{keyCreated: made}, r.historyOfNewDID(fields{keyCreated: []byte(`"` + made + `"`)}))
}

// A time that is too recent for the target to take is old enough to be compared a moment later.
func TestJustChangedTimeReplacesAnOldOne(t *testing.T) {
	r := &run{copies: true, system: targetInfo{historyKeys: []string{keyUpdated}}}
	now := time.Now().UTC().Format(timeLayouts[0])
	past := r.compareHistory(fields{keyUpdated: []byte(`"` + now + `"`)}, fields{keyUpdated: []byte(`"Fri, 01 Jan 2016 10:00:00 UTC"`)})
	require.Contains(t, past, keyUpdated)
	require.True(t, sameTime(now, fmt.Sprint(past[keyUpdated])))
}
