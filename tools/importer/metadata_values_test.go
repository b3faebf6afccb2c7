package importer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestURLsBesideMetadata(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addRSE(t, "LOOSE", false)
	const folder, table = "davs://loose.example:443/d/", "name,size,url\nNAME,1,"
	for n, c := range []struct{ list, meta, column, path, stored, said string }{
		{list: table + "@a?X-Amz-Signature=0", meta: "*", path: "a", stored: "url:@a", said: "without the signatures"},
		{list: table + "@b?temp_url_sig=0", meta: "url *", path: "b", stored: "url:@b?temp_url_sig=0", said: "all readers"},
		{list: "name,size,path,link\nNAME,1,c,@c?Expires=1&AWSAccessKeyId=0", meta: "*", path: "c", stored: "link:@c"},
		{list: `{"name": "NAME", "size": 1, "path": "d", "l": [1, "@d?a=1\u0026X-Goog-Signature=0"]}`, meta: "*", path: "d", stored: "l:[1 @d]"},
		{list: "name,size,path,link\nNAME,1,e,@get?id=7&sig=1", meta: "*", path: "e", stored: "link:@get?id=7&sig=1"},
		{list: table + "@f?download=1", path: "f", said: "the URL has a query"},
		{list: table + "@g?sv=1&sig=0", meta: "*", path: "g", stored: "url:@g"},
		{list: `{"file": "NAME", "size": 1, "url": "https://example.org/NAME"}`, meta: "url", path: "NAME", stored: "url:https://example.org/NAME", said: "only metadata"},
		{list: `{"file": "NAME", "size": 1, "url": "@h"}`, meta: "url", path: "h", stored: "url:@h", said: "--column file=path"},
		{list: `{"file": "NAME", "size": 1, "url": "@i"}`, meta: "url", column: "file=path", path: "NAME", stored: "url:@i"},
		{list: "file,size,page\nNAME,1,https://example.org/?id=1", meta: "url", column: "page=url", path: "NAME", stored: "url:https://example.org/?id=1"},
	} {
		name := fmt.Sprintf("file%02d", n)
		fill := strings.NewReplacer("NAME", name, "@", folder).Replace
		for range 2 {
			got := s.importLists(t, Config{RSE: "LOOSE", Meta: strings.Fields(c.meta), Columns: strings.Fields(c.column), Lenient: true}, "in", fill(c.list)+"\n")
			require.Empty(t, got.refused, c)
			require.Contains(t, got.said(), c.said, c)
			require.NotContains(t, got.said(), "literal text", c)
		}
		files, err := client.Collect(s.FindFiles(t.Context(), client.FileQuery{Scope: "data", Prefix: name, WithPFNs: true, WithMeta: true}))
		require.NoError(t, err)
		require.Len(t, files, 1, c)
		require.Equal(t, []string{folder + fill(c.path)}, files[0].PFNs, c)
		require.Equal(t, "map["+fill(c.stored)+"]", fmt.Sprint(files[0].Meta), c)
	}
	require.Contains(t, s.importLists(t, Config{RSE: "LOOSE", Lenient: true}, "in", table+folder+"x?versionId=1\n").refused[0], "has a query")
}

func TestWarningsOfTimesThatRangesSkip(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addRSE(t, "LOOSE", false)
	for cells, said := range map[[2]string]string{
		{"2026-03-06 14:30", "6 Mar 2026"}: "", {"2026", "2025"}: "", {"2026-03-06", "46087.6"}: "numbers", {"2026-03-01_run2", "x"}: "",
		{"2026-03-06 14:30 CET", "x"}: "stored as texts", {"2026-03-06", "2026"}: "years or months", {"2026-03", "2026-03-06"}: "years or months",
	} {
		got := s.importLists(t, Config{RSE: "LOOSE", Meta: []string{"t"}}, "in", "path,size,t\na,1,"+cells[0]+"\nb,1,"+cells[1]+"\n")
		require.Contains(t, got.said(), said, cells)
		require.Equal(t, said == "", len(got.warnings) == 0, "%v: %s", cells, got.said())
	}
}
