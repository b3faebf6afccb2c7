package console_test

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// TestSearchBox types what people know of a thing.
func TestSearchBox(t *testing.T) {
	base, root := newCatalogue(t, "f.root")
	ctx := t.Context()
	require.NoError(t, root.AddScope(ctx, "root", "mc23"))
	long := client.DIDName{Scope: "mc23", Name: "mc23.601207.ttbar.DAOD"}
	require.NoError(t, root.AddDID(ctx, long, "DATASET"))
	require.NoError(t, root.AddDID(ctx, client.DIDName{Scope: "s", Name: "other.ttbar"}, "CONTAINER"))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "DISK", -1))
	rules, err := root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "f.root"}}, client.NewRule{Copies: 1, RSEExpression: "DISK"})
	require.NoError(t, err)
	v := newVisitor(t, base)
	v.logIn("")
	for text, want := range map[string]string{
		"DISK": "/ui/rses/DISK", "root": "/ui/accounts/root", "s": "/ui/dids?scope=s", "": "/ui/dids",
		"s:f.root": "/ui/dids/s/f.root", " f.root ": "/ui/dids/s/f.root", "mc23.601207.ttbar.DAOD": "/ui/dids/mc23/mc23.601207.ttbar.DAOD",
		rules[0]: "/ui/rules/" + rules[0], rules[0][:8]: "/ui/rules/" + rules[0],
		"mc23:mc23.60": "/ui/dids?name=mc23.60&scope=mc23",
	} {
		status, _, at := v.get("/ui/search?" + url.Values{"q": {text}}.Encode())
		require.Equal(t, 200, status, text)
		require.Equal(t, want, at.RequestURI(), text)
	}
	_, page, _ := v.get("/ui/search?q=ttbar")
	for _, found := range []string{"mc23:mc23.601207.ttbar.DAOD", "s:other.ttbar"} {
		require.Contains(t, page, found)
	}
	_, page, _ = v.get("/ui/search?q=dis")
	require.Contains(t, page, "/ui/rses/DISK")
	_, page, _ = v.get("/ui/search?q=nowhere")
	require.Contains(t, page, "Nothing contains it")

	// The search of a scope finds parts of names too.
	_, page, at := v.get("/ui/dids?name=ttbar")
	require.Equal(t, "/ui/search", at.Path)
	require.Contains(t, page, "other.ttbar")
	_, page, _ = v.get("/ui/dids?scope=mc23&name=ttbar")
	require.Contains(t, page, "601207")
	_, page, _ = v.get("/ui/search?q=mc99:ttbar")
	require.Contains(t, page, "There is no scope “mc99”")
}

// hits returns the names that a search lists, in their order.
func hits(page string) (names []string) {
	for _, link := range regexp.MustCompile(`<a class="name" href="/ui/dids/[^"]*" title="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		names = append(names, link[1])
	}
	return names
}

func TestTabsAndOrderOfASearch(t *testing.T) {
	base, root := newCatalogue(t, "top.root")
	ctx := t.Context()
	require.NoError(t, root.AddScope(ctx, "root", "t"))
	require.NoError(t, root.AddAccount(ctx, "top-calib", "GROUP", ""))
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{
		{Scope: "s", Name: "a.top", Type: "DATASET"},
		{Scope: "s", Name: "b.top", Type: "DATASET", Children: []client.DIDName{{Scope: "s", Name: "top.root"}}},
		{Scope: "t", Name: "c.top", Type: "DATASET"},
		{Scope: "t", Name: "all.top", Type: "CONTAINER"},
	}))
	require.NoError(t, root.SetMetadataOfMany(ctx, []client.DIDMetadata{
		{Scope: "s", Name: "a.top", Meta: map[string]any{"created_at": "2020-01-01T00:00:00"}},
		{Scope: "s", Name: "b.top", Meta: map[string]any{"created_at": "2021-01-01T00:00:00"}},
	}))
	v := newVisitor(t, base)
	v.logIn("")
	for query, want := range map[string][]string{
		"q=top":                        {"t:all.top", "t:c.top", "s:b.top", "s:a.top"},
		"q=top&show=&sort=size":        {"s:b.top", "s:a.top", "t:all.top", "t:c.top"},
		"q=top&show=dataset&sort=name": {"s:a.top", "s:b.top", "t:c.top"},
		"q=top&show=container":         {"t:all.top"},
		"q=top&show=dataset&scope=t":   {"t:c.top"},
		"q=top&show=file":              {"s:top.root"},
		"q=top&show=account":           nil,
		"q=top.ro":                     {"s:top.root"}, // only a file has it
	} {
		status, page, _ := v.get("/ui/search?" + query)
		require.Equal(t, 200, status, query)
		require.Equal(t, want, hits(page), query)
	}
	_, page, _ := v.get("/ui/search?q=top")
	for _, tab := range []string{">Datasets<span>3<", ">Containers<span>1<", ">Files</a>", ">Accounts<span>1<", `href="/ui/accounts/top-calib"`} {
		require.Contains(t, page, tab)
	}
	require.NotContains(t, page, ">RSEs<span>")
}

func TestSearchWithVeryManyHits(t *testing.T) {
	base, root := newCatalogue(t)
	many := []client.NewDID{{Scope: "s", Name: "run.z", Type: "CONTAINER"}}
	for i := range 1001 {
		many = append(many, client.NewDID{Scope: "s", Name: fmt.Sprintf("run.%04d", i), Type: "DATASET"})
	}
	require.NoError(t, root.AddDIDs(t.Context(), many))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/search?q=run&show=&sort=name&from=100")
	require.Contains(t, page, "at least 1,000 datasets")
	require.Contains(t, page, "Only the first hits are counted")
	require.Contains(t, page, "Show 800 more")
	require.Equal(t, "s:run.0100", hits(page)[0])
	_, page, _ = v.get("/ui/search?q=run&show=container")
	require.Equal(t, []string{"s:run.z"}, hits(page), "datasets do not crowd it out")
}

func TestSearchByMetadata(t *testing.T) {
	base, root := newCatalogue(t, "f", "g")
	require.NoError(t, root.AddDID(t.Context(), client.DIDName{Scope: "s", Name: "set"}, "DATASET"))
	require.NoError(t, root.SetMetadataOfMany(t.Context(), []client.DIDMetadata{
		{Scope: "s", Name: "f", Meta: map[string]any{"organism": "house mouse", "temp": 9, "project": "X", "source": "https://h/a?b=<c>&ä"}},
		{Scope: "s", Name: "g", Meta: map[string]any{"organism": "rat", "temp": 10, "offset": 3}},
		{Scope: "s", Name: "set", Meta: map[string]any{"organism": "rat", "project": "X"}},
	}))
	v := newVisitor(t, base)
	v.logIn("")
	search := func(text, more string) (int, string) {
		status, page, _ := v.get("/ui/search?" + url.Values{"q": {text}}.Encode() + more)
		return status, page
	}
	for text, want := range map[string][]string{
		"organism=rat": {"s:set", "s:g"}, "organism=rat project=X": {"s:set"}, "organism=house mouse temp < 10": {"s:f"}, "temp>=10 bytes=1": {"s:g"},
		"organism!=rat": {"s:f"}, "offset=3": {"s:g"}, "source=https://h/a?b=<c>&ä": {"s:f"}, "organism=cat": nil,
	} {
		status, page := search(text, "")
		require.Equal(t, 200, status, text)
		require.Equal(t, want, hits(page), text)
	}
	_, page := search("organism=rat", "&show=file")
	require.Equal(t, []string{"s:g"}, hits(page))
	require.Contains(t, page, "--type file --where organism=rat")
	_, page = search("temp>1 temp<10 project=X source=*", "")
	require.Equal(t, 1, strings.Count(page, ">temp = 9<"))
	require.Contains(t, page, ">project = X<")
	require.Contains(t, page, "b=&lt;c&gt;")
	require.NotContains(t, page, "house mouse")
	_, page = search("organism==rat", "")
	for _, text := range []string{"Nothing has such metadata", "the operators are", "/ui/search?q=%2Aorganism%3D%3Drat%2A"} {
		require.Contains(t, page, text)
	}
	_, page = search("organism<20260103", "")
	require.Contains(t, page, "to compare times, write 2026-01-03")
	_, page = search("temp<20260103", "")
	require.NotContains(t, page, "to compare times")
	for text, cause := range map[string]string{"tags.hass=raw": ".has, .like", "temp>9,5": "comma", "bytes>big": "takes a number", "type=file": "tabs", "temp=9 temp=10": "two conditions"} {
		status, page := search(text, "")
		require.Equal(t, 400, status, text)
		require.Contains(t, page, cause, text)
	}
}

func TestFoundFileShowsItsKeepersAndItsOwnMetadata(t *testing.T) {
	base, root := newCatalogue(t, "kept", "loose")
	kept := client.DIDName{Scope: "s", Name: "kept"}
	require.NoError(t, root.SetAccountLimit(t.Context(), "root", "DISK", -1))
	_, err := root.AddRules(t.Context(), []client.DIDName{kept}, client.NewRule{Copies: 1, RSEExpression: "DISK", Account: "root"})
	require.NoError(t, err)
	require.NoError(t, root.SetMetadata(t.Context(), kept, map[string]any{"organism": "rat", "project": "X"}))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/search?q=bytes%3D1")
	require.Regexp(t, `(?s)/s/kept".*title="DISK">DISK<`, page)
	require.Equal(t, 1, strings.Count(page, ">no rule<"))

	_, page, _ = v.get("/ui/dids/s/kept")
	builtIn, custom, _ := strings.Cut(page, `id="metadata"`)
	require.Contains(t, builtIn, "<dt>project</dt>")
	require.Contains(t, custom, "<dt>organism</dt>")
	require.Contains(t, custom, "dapple did meta s:kept")
}
