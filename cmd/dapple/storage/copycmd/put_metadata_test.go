package copycmd

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestRerunSetsOnlyMetadataThatDiffers(t *testing.T) {
	o := newOutputs(t)
	source := tree{"a": "1", "b": "2"}.write(t, t.TempDir())
	meta := tree{"m": `{"id": 9007199254740993, "o": {"z": "<ü>", "a": [1.10]}, "none": null, "project": null, "run_number": "7",
				"eol_at": "2099-01-02T03:04:05.000Z", "guid": "01234567-89AB-cdef-0123-456789abcdef"}`}.write(t, t.TempDir()) + "/m"
	events := func() []client.Change {
		all, err := client.Collect(o.Changes(t.Context(), client.ChangeQuery{Scope: "lab", Present: true}))
		require.NoError(t, err)
		return all
	}
	changedBy := func(args ...string) (names []string) {
		t.Helper()
		before := len(events())
		o.dapple(0, append([]string{"put", source, "lab:all", "--replace", "--meta-file", meta}, args...)...)
		for _, e := range events()[before:] {
			if e.Kind == "did.changed" && e.Name != "all" {
				names = append(names, e.Name)
			}
		}
		slices.Sort(names)
		return slices.Compact(names)
	}
	require.Equal(t, []string{"a", "b"}, changedBy("--meta", "run=7"))
	before := events()
	require.Empty(t, changedBy("--meta", "run=7"))
	require.Equal(t, before, events())

	tree{"b": "3"}.write(t, source)
	require.Equal(t, []string{"b"}, changedBy("--meta", "run=7"))
	require.Empty(t, changedBy("--meta", "run=7", "--rse", "FIXED"))
	require.NoError(t, o.SetMetadata(t.Context(), named("a"), map[string]any{"run": "7"}))
	require.Equal(t, []string{"a"}, changedBy("--meta", "run=7"))
	require.NoError(t, o.DeleteMetadata(t.Context(), named("b"), "none"))
	require.Equal(t, []string{"b"}, changedBy("--meta", "run=7"))
	require.Equal(t, []string{"a", "b"}, changedBy("--meta", "id=9007199254740992"))
}
