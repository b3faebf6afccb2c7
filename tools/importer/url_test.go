package importer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestColumnOfURLs(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addRSE(t, "LOOSE", false)
	require.NoError(t, s.AddPathScope(t.Context(), "root", "lab"))
	const folder = "davs://loose.example:443/d/"
	named := func(title, name, path string) string {
		return "scope\tname\tsize\t" + title + "\nlab\t" + name + "\t1\t" + folder + path
	}
	unnamed := func(path, size string) string { return "scope,size,url\nlab," + size + "," + folder + path }
	// The cases share the catalogue. One without a name is refused.
	for _, c := range []struct{ list, column, name, path, said string }{
		{list: named("url", "a", "a%20%C3%A9+%25%23%3F"), name: "a", path: "a é+%#?"},
		{list: named("url", "b", "100%.txt"), name: "b", path: "100%.txt"},
		{list: named("url", "c", "c%201?X-Amz-Signature=0"), name: "c", path: "c 1", said: "signatures"},
		{list: named("url", "d ", "d%20"), name: "d ", path: "d ", said: "spaces at the ends"},
		{list: named("url", "e", "e#1"), said: "fragment"},
		{list: named("link", "f", "f%201"), column: "link=url", name: "f", path: "f 1"},
		{list: `{"did": "lab:g", "size": 1, "url": "` + folder + `g%201"}`, name: "g", path: "g 1"},
		{list: `{"scope": "lab", "size": 1, "link": "` + folder + `h%201"}`, column: "link=url", name: "h 1", path: "h 1"},
		{list: `"scope","size","url"` + "\n" + `"lab","1","` + folder + `q%201"`, name: "q 1", path: "q 1"},
		{list: unnamed("i%201 ", "1"), name: "i 1", path: "i 1"},
		{list: named("url", "x", "x?download=1"), said: "has a query"},
		{list: named("url", "x", "x?X-Amz-Signature=0&versionId=2"), said: "has a query"},
		{list: named("url", "x", "x,"+folder+"y"), said: "several URLs"},
		{list: named("url", "x", "x s3://bucket/x"), said: "several URLs"},
		{list: named("url", "x", "caf%E9"), said: "not in UTF-8"},
		{list: named("url", "x", "%2E%2E/x"), said: "'..'"},
		{list: "name,size,url\nx,1," + folder + "x%3Fy", said: "a PFN ends"},

		{list: named("pfn", "j", "j%201"), name: "j", path: "j%201", said: "a PFN is literal"},
		{list: named("url", "j", "j%201"), name: "j", path: "j%201", said: "already registered"},
		{list: named("url", "k", "k?v=1"), column: "url=pfn", name: "k", path: "k?v=1", said: "a PFN is literal"},
		{list: named("url", "k", "k?v=1"), name: "k", path: "k?v=1", said: "already registered"},
		{list: unnamed("l%25201", "1"), name: "l%201", path: "l%201"},
		{list: unnamed("l%201", "1"), name: "l%201", path: "l%201", said: "already registered"},
		{list: unnamed("l%201", "2"), name: "l 1", path: "l 1"},
		{list: unnamed("l%201", "2"), name: "l 1", path: "l 1"},
	} {
		got := s.importLists(t, Config{RSE: "LOOSE", Columns: strings.Fields(c.column)}, "in", c.list+"\n")
		require.Contains(t, got.said(), c.said, c)
		require.Equal(t, c.name == "", len(got.refused) > 0, "%v: %s", c, got.said())
		if c.name == "" {
			continue
		}
		if c.said == "" {
			require.Equal(t, []string{"--scope data had no effect: it is only for entries that name none"}, got.warnings, c)
		}
		files, err := client.Collect(s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: c.name}}}))
		require.NoError(t, err, c)
		require.Equal(t, []string{folder + c.path}, files[0].RSEs["LOOSE"], c)
	}
}
