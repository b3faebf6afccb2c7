package console_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestSearchForFiles(t *testing.T) {
	base, root := newCatalogue(t, "old_x.root")
	ctx := t.Context()
	require.NoError(t, root.AddPathScope(ctx, "root", "p"))
	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{
		{Scope: "p", Name: "d/Q3 #2.csv", Bytes: 1, Meta: map[string]any{"tags": []string{"raw", "x"}, "run": 7}},
		{Scope: "p", Name: "d/q3.txt", Bytes: 2, Meta: map[string]any{"run": "8.0", "who": "Ann Lee"}},
		{Scope: "p", Name: "{Ärger} 5%", Bytes: 3},
	}))
	require.NoError(t, root.AddDID(ctx, client.DIDName{Scope: "p", Name: "d/q3.set"}, "DATASET"))
	v := newVisitor(t, base)
	v.logIn("")
	search := func(text string) (int, string) {
		status, page, _ := v.get("/ui/search?show=file&sort=name&q=" + url.QueryEscape(text))
		return status, page
	}
	const csv, txt, odd, old = "p:d/Q3 #2.csv", "p:d/q3.txt", "p:{Ärger} 5%", "s:old_x.root"
	for text, want := range map[string][]string{
		"q3": {csv, txt}, "{ärger}": {odd}, "GER} 5%": {odd}, strings.Repeat("x", 1050): nil,
		"tags.has=raw": {csv}, `tags.has=["raw", "y"]`: nil, `run.in=[7, "8.0"] bytes>1`: {txt}, "who.ilike=ann l* name.like=*.txt": {txt},
		"name>e": {odd, old}, `{"run.gte": 7, "tags": null}`: {txt},
		// These keep the meanings of Rucio's search.
		"*q3*": {txt}, "old%root": {old}, "run=8": {txt}, "run!=7": {txt}, "who=Ann%": {txt}, "scope=s created_at>2020-01-01": {old},
	} {
		status, page := search(text)
		require.Equal(t, 200, status, text)
		require.Equal(t, want, hits(page), text)
	}
	for text, shown := range map[string]string{"q3": "<mark>Q3</mark>", "run.in=[7]": ">run = 7<", "tags.has=x": "dapple ls p: --recursive --where"} {
		_, page := search(text)
		require.Contains(t, page, shown, text)
	}
	for text, cause := range map[string]string{"tags.has=a,b": "as JSON", `{"run": 7`: "JSON object", "bytes.like=1*": "holds numbers", "who.like!=a": "operators"} {
		status, page := search(text)
		require.Equal(t, 400, status, text)
		require.Contains(t, page, cause, text)
	}
	for query, want := range map[string][]string{
		"dids?scope=p&prefix=d/&type=all&name=q3": {"p:d/q3.set", csv, txt}, "dids?scope=p&type=file&name=Q3": {csv, txt},
		"dids?scope=p&prefix=d/&type=all&name=D": nil, "dids?scope=s&prefix=&type=all&name=old%25root": {old},
		"dids?scope=none&type=all&name=q3": nil, "search?scope=none&q=q3": nil,
	} {
		status, page, _ := v.get("/ui/" + query)
		require.Equal(t, 200, status, query)
		require.Equal(t, want, hits(page), query)
	}
}

func TestOtherSpellingsDoNotCrowdOutAFile(t *testing.T) {
	base, root := newCatalogue(t)
	files := []client.NewFile{{Scope: "s", Name: "z.Run", Bytes: 2}}
	for i := range 1000 {
		files = append(files, client.NewFile{Scope: "s", Name: fmt.Sprint("run.", i), Bytes: 1})
	}
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", files))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/search?q=Run&sort=size")
	require.Contains(t, page, "at least 1,000 files")
	require.Equal(t, "s:z.Run", hits(page)[0])
}
