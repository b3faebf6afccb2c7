package console_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// TestReports draws every report, of an empty catalogue and of one with data.
func TestReports(t *testing.T) {
	base, root := newCatalogue(t)
	ctx := t.Context()
	v := newVisitor(t, base)
	v.logIn("")
	report := func(query string) string {
		t.Helper()
		status, page, _ := v.get("/ui/reports?show=" + query)
		require.Equal(t, 200, status, query)
		return page
	}
	for _, name := range []string{"", "usage", "growth", "moved", "datasets", "space"} {
		report(name)
	}
	status, _, _ := v.get("/ui/reports?show=none")
	require.Equal(t, 404, status)

	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "s", Name: "f", Bytes: 5000, Adler32: "00000001"}}))
	did := client.DIDName{Scope: "s", Name: "set"}
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: "set", Type: "DATASET", Children: []client.DIDName{{Scope: "s", Name: "f"}}, Meta: map[string]any{"project": "data26"}}}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "DISK", -1))
	_, err := root.AddRules(ctx, []client.DIDName{did}, client.NewRule{Copies: 1, RSEExpression: "DISK"})
	require.NoError(t, err)
	require.Contains(t, report("usage"), "DISK 5.0 kB")
	require.Contains(t, report("usage&by=rse"), `href="/ui/rses/DISK"`)
	require.Contains(t, report("growth"), "this week")
	require.Contains(t, report("datasets"), `href="/ui/dids/s/set"`)
	require.Contains(t, report("space&by=project"), "data26")
}
