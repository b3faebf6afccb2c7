package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each table fails with one message, and imports with --column.
func TestTablesWithTheirOwnTitles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		table, message, file string
		columns              []string
	}{
		{"size,item\n10,a.raw", `the titles are "size", "item"`, "a.raw 10 map[]", []string{"item=name"}},
		{"Runs of 2026\nRun,Length,lane\nSRR1,10,3", `"Run", "Length", "lane"`, "SRR1 10 map[lane:3]", []string{"run=name", "Length=size"}},
		{"item,size,temp,batch\na,10,37,4", `"item", "size", "temp"`, "a 10 map[batch:4 temp:37]", []string{"item=name"}},
		{",size\na,10", `"#1", "size"`, "a 10 map[]", []string{"#1=name"}},
		{
			"a,b,comment[data file],d,e,f,g,h,i\nR,s,f,,7,,,,A", `"comment[data file]"`, "f 7 map[a:R b:s i:A]",
			[]string{"comment[data file]=name", "e=size"},
		},
		{"id,filename,size,state\n1,a.bam,10,released", "--column state=", "a.bam 10 map[id:1]", []string{"state="}},
		{"name,size,unit,unit\na,1,C,mg", "--column 'unit#4=unit_2'", "a 1 map[unit:C unit_2:mg]", []string{"unit#4=unit_2"}},
		{"name,size,No.,type\na,1,2,x", "--column No.=No --column type=my_type", "a 1 map[No:2]", []string{"No.=No", "type="}},
	} {
		var rows [][]string
		for line := range strings.SplitSeq(c.table, "\n") {
			rows = append(rows, strings.Split(line, ","))
		}
		for _, format := range tableFormats {
			content := writeTable(t, format, rows)
			got := importFile(t, content, withAllColumns())
			require.Empty(t, got.files, "%q as %q", c.table, format)
			require.Len(t, got.refused, 1, "%q as %q", c.table, format)
			require.Contains(t, got.refused[0], c.message)
			require.Contains(t, got.refused[0], "--column")
			require.Equal(t, outcome{files: []string{c.file}}, importFile(t, content, withAllColumns(c.columns...)), "%q as %q", c.table, format)
		}
	}
}

func TestHeadersThatFitNoListing(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"key,size\na.raw,10\n", "key\tsize (kB)\na\t1\n", "key|size|md5\na|1|0\n", "key|size|date|batch\na|1|0|4\n"} {
		got := importFile(t, text, Config{})
		require.Empty(t, got.files, text)
		require.Contains(t, got.said(), `the titles are "key", "size`)
	}
}

func TestFormAboveAnUnknownHeader(t *testing.T) {
	t.Parallel()
	require.Contains(t, importFile(t, "Name,Survey\n\nitem,Size,x\na,1,u\n", withAllColumns()).said(), `the titles are "item", "Size", "x"`)
}

func TestChosenColumnReplacesTheOneWithItsTitle(t *testing.T) {
	t.Parallel()
	got := importFile(t, "FILE_PATH,NAME,SIZE\nx/a,a,1\n", Config{Columns: []string{"FILE_PATH=name"}})
	require.Equal(t, outcome{files: []string{"x/a 1 map[]"}, warnings: []string{"ignored [NAME]"}}, got)
}

func TestWrongColumnFlags(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"temp": "neither TITLE=MEANING", "temp=naem": "the meaning is name", "temp= temp=rse": "twice", "tmp=": `no column "tmp" for --column`,
	} {
		got := importFile(t, "name,size,temp\na,1,2\n", Config{Columns: strings.Fields(flags)})
		require.Empty(t, got.files, flags)
		require.Contains(t, got.said(), want)
	}
	require.Contains(t, importFile(t, "a\t1\n", Config{Columns: []string{"file=name"}}).said(), "--column file=name had no effect")
}

func TestKeysOfJSON(t *testing.T) {
	t.Parallel()
	const index = `[{"label": "a", "size": 1, "uri": "x"}, {"label": "b", "size": 2, "uri": "y"}]`
	for _, cfg := range []Config{{}, withAllColumns()} {
		got := importFile(t, index, cfg)
		require.Len(t, got.refused, 1)
		require.Contains(t, got.said(), `the titles are "label", "size", "uri"`)
		cfg.Columns = []string{"label=name", "uri="}
		require.Equal(t, outcome{files: []string{"a 1 map[]", "b 2 map[]"}}, importFile(t, index, cfg))
		cfg.Columns = nil
		for _, more := range []string{`"size":2`, `"Size":2`, `"meta":{"u":"\":{","u":2}`} {
			got = importFile(t, `{"name":"a","size":1,`+more+"}", cfg)
			require.Empty(t, got.files, more)
			require.Contains(t, got.said(), "has two values")
		}
	}
	require.Contains(t, importFile(t, `{"name":"a","size":1,"u":1,"meta":{"u":2}}`, withAllColumns()).said(), "has two values")
	require.Equal(t, []string{"a 1 map[T:2 t:1]"}, importFile(t, `{"name":"a","size":1,"t":1,"T":2}`, withAllColumns()).files)
}

func TestKeysOfJSONAreTitles(t *testing.T) {
	t.Parallel()
	require.Equal(t, outcome{files: []string{"a 1 map[]"}}, importFile(t, `{"File Name": "a", "size_in_bytes": 1, "md5sum": null}`, Config{}))
}

func TestPathsWithSeparatorsAreNoTable(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	for _, list := range []string{"Smith, J.pdf\nJones, K.pdf", "./a,b", "a,b\nc\nd"} {
		paths := strings.Split(list, "\n")
		for _, name := range paths {
			require.NoError(t, os.WriteFile(filepath.Join(folder, name), nil, 0o600))
		}
		got := importFile(t, list, Config{Folder: folder, PathNames: true, Create: true})
		require.Len(t, got.files, len(paths), got.said())
	}
}
