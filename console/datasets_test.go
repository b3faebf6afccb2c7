package console_test

import (
	"fmt"
	"html"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// TestLocationsOfAContainer looks where the datasets below a container are, each counted once.
func TestLocationsOfAContainer(t *testing.T) {
	base, root := newCatalogue(t, "f", "g")
	ctx := t.Context()
	did := func(name string) client.DIDName { return client.DIDName{Scope: "s", Name: name} }
	require.NoError(t, root.AddRSE(ctx, "HALF", client.RSESettings{}))
	require.NoError(t, root.AddReplicas(ctx, "HALF", []client.NewFile{{Scope: "s", Name: "f", Bytes: 1, Adler32: "00000001"}}))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{
		{Scope: "s", Name: "one", Type: "DATASET", Children: []client.DIDName{did("f"), did("g")}},
		{Scope: "s", Name: "two", Type: "DATASET", Children: []client.DIDName{did("g")}},
		{Scope: "s", Name: "inner", Type: "CONTAINER", Children: []client.DIDName{did("one")}},
		{Scope: "s", Name: "second", Type: "CONTAINER", Children: []client.DIDName{did("one"), did("two")}},
		{Scope: "s", Name: "outer", Type: "CONTAINER", Children: []client.DIDName{did("inner"), did("second")}},
	}))
	require.NoError(t, root.SetOpen(ctx, did("two"), false))
	useRules(t, root)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/outer")
	require.Contains(t, page, "/ui/locations/s/outer")
	require.Contains(t, page, "It has no rule of its own")
	require.NotContains(t, page, "may be deleted", "rules may keep what is in it")
	status, page, _ := v.get("/ui/locations/s/outer")
	require.Equal(t, 200, status, page)
	require.Contains(t, page, "2 datasets, 3 files, 3 B")
	require.Contains(t, page, "2 of 2", "DISK has both")
	require.Contains(t, page, "0 of 2", "HALF has none whole")
	for _, list := range []string{"/ui/dids?scope=s&type=dataset", "/ui/search?q=n", "/ui/dids/s/inner"} {
		_, page, _ = v.get(list)
		require.Contains(t, page, ">2 B<", "%s shows what an open dataset has", list)
	}
}

// The page of a dataset says who keeps it where, and which of its files are in danger.
func TestLocationsOfADataset(t *testing.T) {
	base, root := newCatalogue(t, "f", "g")
	ctx := t.Context()
	f, g, dataset := client.DIDName{Scope: "s", Name: "f"}, client.DIDName{Scope: "s", Name: "g"}, client.DIDName{Scope: "s", Name: "one"}
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: "one", Type: "DATASET", Children: []client.DIDName{f, g}}}))
	require.NoError(t, root.AddRSE(ctx, "NEXT", client.RSESettings{}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "NEXT", -1))
	useRules(t, root)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/one")
	require.Contains(t, page, `<span class="soft">no rule</span>`)
	_, err := root.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: "NEXT"})
	require.NoError(t, err)
	_, page, _ = v.get("/ui/dids/s/one")
	require.Contains(t, page, `<td class="title first"><a href="/ui/rses/NEXT">`, "it is on its way there")
	require.Contains(t, page, "0 of 2")
	require.Contains(t, page, "<h2>Locations</h2><small>1 of 2 with files</small>", "it is not there yet")
	require.Less(t, strings.Index(page, `first"><a href="/ui/rses/DISK"`), strings.Index(page, `first"><a href="/ui/rses/NEXT"`))
	_, err = root.DeclareBadAt(ctx, "DISK", []client.DIDName{f}, "pool 7 is lost")
	require.NoError(t, err)
	_, page, _ = v.get("/ui/dids/s/one")
	require.Contains(t, page, "1 bad")
	require.NotContains(t, page, "on this page", "it has one page")
	_, page, _ = v.get("/ui/search?q=on")
	require.Contains(t, page, "<mark>on</mark>e")
	require.Contains(t, page, "NEXT")
}

// The head of a long dataset counts the bad files of one page, and says so.
func TestBadFilesOfALongDataset(t *testing.T) {
	base, root := newCatalogue(t)
	ctx := t.Context()
	var files []client.NewFile
	var names []client.DIDName
	for i := range 101 {
		name := fmt.Sprintf("f%03d", i)
		files = append(files, client.NewFile{Scope: "s", Name: name, Bytes: 1, Adler32: "00000001"})
		names = append(names, client.DIDName{Scope: "s", Name: name})
	}
	require.NoError(t, root.AddReplicas(ctx, "DISK", files))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: "long", Type: "DATASET", Children: names}}))
	_, err := root.DeclareBadAt(ctx, "DISK", names, "pool 7 is lost")
	require.NoError(t, err)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/long")
	require.Contains(t, page, "100 bad</strong> among the files on this page")
	_, page, _ = v.get("/ui/")
	require.Contains(t, page, "101 or more bad</span>", "the overview stops reading declarations")
	require.Contains(t, page, "101 or more</span>")
}

// TestNamesThatContainATextInParts follows a list of names that contain what was typed.
func TestNamesThatContainATextInParts(t *testing.T) {
	base, root := newCatalogue(t)
	var datasets []client.NewDID
	for i := range 150 {
		datasets = append(datasets, client.NewDID{Scope: "s", Name: fmt.Sprintf("the.run%03d", i), Type: "DATASET"})
	}
	require.NoError(t, root.AddDIDs(t.Context(), datasets))
	v := newVisitor(t, base)
	v.logIn("")
	status, page, _ := v.get("/ui/dids?scope=s&name=run")
	require.Equal(t, 200, status, page)
	require.Contains(t, page, "the.run099")
	_, next, more := strings.Cut(page, `class="more" href="`)
	require.True(t, more)
	next, _, _ = strings.Cut(next, `"`)
	status, page, _ = v.get("/ui/dids" + html.UnescapeString(next))
	require.Equal(t, 200, status, page)
	require.Contains(t, page, "the.run149")
	require.NotContains(t, page, "the.run099")

	_, page, _ = v.get("/ui/search?q=run")
	require.Contains(t, page, " more</a>", "a search of all scopes shows the first names of each")
}

// TestDatasetsThatNobodyReads lists old datasets, the largest first.
func TestDatasetsThatNobodyReads(t *testing.T) {
	base, root := newCatalogue(t)
	ctx := t.Context()
	for name, bytes := range map[string]uint64{"small": 5, "large": 5000, "middle": 500} {
		require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "s", Name: "f." + name, Bytes: bytes, Adler32: "00000001"}}))
		require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: name, Type: "DATASET", Children: []client.DIDName{{Scope: "s", Name: "f." + name}}}}))
	}
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/unread")
	require.Contains(t, page, "Every dataset is younger")
	require.Contains(t, page, "--unread-for 365d --sort size")
	for _, name := range []string{"small", "large"} {
		require.NoError(t, root.SetMetadata(ctx, client.DIDName{Scope: "s", Name: name}, map[string]any{"accessed_at": "2020-05-06"}))
	}
	for _, path := range []string{"/ui/unread", "/ui/unread?scope=s&days=1000"} {
		_, page, _ = v.get(path)
		large, small := strings.Index(page, "/ui/dids/s/large"), strings.Index(page, "/ui/dids/s/small")
		require.Positive(t, large)
		require.Greater(t, small, large)
		require.NotContains(t, page, "/ui/dids/s/middle")
		require.Contains(t, page, "5.0 kB</strong> in <strong>2 datasets")
		require.Contains(t, page, "6 May 2020")
	}
}

// A collection is complete if each of its files has an available replica, also if no RSE has all of them.
func TestCompleteness(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	did := func(name string) client.DIDName { return client.DIDName{Scope: "s", Name: name} }
	require.NoError(t, root.AddRSE(ctx, "OTHER", client.RSESettings{}))
	require.NoError(t, root.AddReplicas(ctx, "OTHER", []client.NewFile{{Scope: "s", Name: "g", Bytes: 1, Adler32: "00000001"}}))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{
		{Scope: "s", Name: "spread", Type: "DATASET", Children: []client.DIDName{did("f"), did("g")}},
		{Scope: "s", Name: "none", Type: "DATASET"},
		{Scope: "s", Name: "top", Type: "CONTAINER", Children: []client.DIDName{did("spread")}},
	}))
	v := newVisitor(t, base)
	v.logIn("")
	shows := func(path, text string) {
		t.Helper()
		_, page, _ := v.get(path)
		require.Contains(t, page, text, path)
	}
	shows("/ui/dids/s/spread", "· complete, but at no single RSE")
	shows("/ui/locations/s/top", "· complete<")
	shows("/ui/dids/s/none", "· empty")

	require.NoError(t, root.AddReplicas(ctx, "OTHER", []client.NewFile{{Scope: "s", Name: "h", Bytes: 1}}))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: "one", Type: "DATASET", Children: []client.DIDName{did("h")}}}))
	shows("/ui/dids/s/one", "complete at <strong>1 RSE<")
	_, err := root.DeclareSuspiciousAt(ctx, "OTHER", []client.DIDName{did("h")}, "odd")
	require.NoError(t, err)
	shows("/ui/dids/s/h", "has no good copy")
	shows("/ui/", "has suspicious replicas")
	require.NoError(t, root.SetAccountLimit(ctx, "root", "OTHER", -1))
	rules, err := root.AddRules(ctx, []client.DIDName{did("one")}, client.NewRule{Copies: 1, RSEExpression: "OTHER"})
	require.NoError(t, err)
	shows("/ui/rules/"+rules[0], `id="not-good"`)
	shows("/ui/dids/s/one", "incomplete: 1 of 1 files has only suspicious or changed replicas")
	require.NoError(t, root.AddRSE(ctx, "THIRD", client.RSESettings{}))
	require.NoError(t, root.AddReplicas(ctx, "THIRD", []client.NewFile{{Scope: "s", Name: "h", Bytes: 1}}))
	shows("/ui/dids/s/one", "1 replica is suspicious, changed or out of reach")

	require.NoError(t, root.Call(ctx, "PUT", []string{"replicas"}, map[string]any{"rse": "OTHER", "files": []map[string]string{{"scope": "s", "name": "g", "state": "U"}}}, nil))
	shows("/ui/dids/s/spread", "incomplete: 1 of 2 files has no available replica")
	shows("/ui/locations/s/top", "incomplete: 1 of 2 files has no available replica")
}
