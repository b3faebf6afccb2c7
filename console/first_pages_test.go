package console_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// The protection of a catalogued folder is no problem, and the page Data lists files or datasets before any search.
func TestPagesOfACataloguedFolder(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx, off := t.Context(), false
	require.NoError(t, root.AddDID(ctx, client.DIDName{Scope: "s", Name: "first.dataset"}, "DATASET"))
	require.NoError(t, root.UpdateRSE(ctx, "DISK", client.RSEUpdate{Deletable: &off}))
	v := newVisitor(t, base)
	v.logIn("")
	for _, path := range []string{"/ui/rses", "/ui/rses/DISK"} {
		_, page, _ := v.get(path)
		require.Contains(t, page, "turned off: delete", path)
	}

	require.NoError(t, root.SetRSEAttribute(ctx, "DISK", "in_place", true))
	for _, path := range []string{"/ui/rses", "/ui/rses/DISK"} {
		_, page, _ := v.get(path)
		require.Regexp(t, "[cC]atalogued folder", page, path)
		require.NotContains(t, page, "turned off", path)
		require.NotContains(t, page, "Remove in_place", path)
	}

	_, page, _ := v.get("/ui/dids")
	require.Contains(t, page, `href="/ui/dids/s/f"`)
	_, page, _ = v.get("/ui/dids?type=collection")
	require.Contains(t, page, `href="/ui/dids/s/first.dataset"`)
}
