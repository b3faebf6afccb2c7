package migration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The names of lost files stay taken, until the source gives them up or has a good copy again.
func TestLostFiles(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	p := pair{newSite(t), newSite(t)}
	fill(t, p.source)
	ctx := t.Context()
	const made = "Fri, 01 Jan 2016 10:00:00 UTC"
	for _, name := range []string{"back", "gone"} {
		file := client.NewFile{Scope: "data", Name: name, Bytes: 7, Adler32: "00000007", Meta: map[string]any{"project": "p", keyCreated: made}}
		require.NoError(t, p.source.AddReplicas(ctx, "TAPE", []client.NewFile{file}))
		require.NoError(t, p.source.UpdateStates(ctx, "TAPE", []client.NewState{{Scope: "data", Name: name, State: "D"}}))
		require.NoError(t, p.source.DeleteReplicas(ctx, "TAPE", []client.DIDName{did(name)}))
	}
	p.copied(t)
	meta, err := p.target.Metadata(ctx, did("back"))
	require.NoError(t, err)
	for key, want := range map[string]any{"availability": "LOST", "adler32": "00000007", "project": "p", keyCreated: made} {
		require.Equal(t, want, meta[key], key)
	}
	other := []client.NewFile{{Scope: "data", Name: "back", Bytes: 8, Adler32: "00000008"}}
	require.Error(t, p.target.AddReplicas(ctx, "TAPE", other), "other content is refused")

	past := -time.Second
	require.NoError(t, p.source.SetLifetime(ctx, did("gone"), &past))
	other[0].Bytes, other[0].Adler32 = 7, "00000007"
	require.NoError(t, p.source.AddReplicas(ctx, "DISK", other))
	require.Equal(t, map[string]Count{kindReplica: {Added: 1}, kindFile: {Removed: 1}}, p.copied(t))
	meta, err = p.target.Metadata(ctx, did("back"))
	require.NoError(t, err)
	require.Equal(t, "AVAILABLE", meta["availability"])
	_, err = p.target.GetDID(ctx, did("gone"))
	require.ErrorIs(t, err, client.ErrNotFound)
}
