package importer

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	xlsx "github.com/dapple-catalogue/dapple/internal/testkit/testworkbook"
)

// outcome is what an import has stored and said. A file is "NAME SIZE map[KEY:VALUE ...]".
type outcome struct{ files, refused, warnings []string }

func (o outcome) said() string { return strings.Join(slices.Concat(o.refused, o.warnings), "\n") }

// importFile previews a text or a workbook. The error that ends the import counts as a refusal.
func importFile(t *testing.T, content string, cfg Config) (o outcome) {
	t.Helper()
	cfg.Scope, cfg.RSE = "s", "R"
	cfg.Refused = func(r Refusal) { o.refused = append(o.refused, r.String()) }
	cfg.Warning = func(text string) { o.warnings = append(o.warnings, text) }
	cfg.Ignored = func(i Ignored) { cfg.Warning(fmt.Sprint("ignored ", i.Columns)) }
	file := strings.NewReader(content)
	sources := []Source{{Name: "in", Reader: file}}
	if IsWorkbook(file) {
		sheets, book, err := cfg.OpenSheets(t.Context(), "in", io.NewSectionReader(file, 0, file.Size()))
		if err != nil {
			return outcome{refused: []string{err.Error()}}
		}
		defer book.Close()
		sources = sheets
	}
	_, err := Preview(t.Context(), cfg, func(f File) { o.files = append(o.files, fmt.Sprintf("%s %d %s", f.Name, f.Bytes, f.Meta)) }, sources...)
	if err != nil {
		o.refused = append(o.refused, err.Error())
	}
	return o
}

func withAllColumns(columns ...string) Config { return Config{Meta: []string{"*"}, Columns: columns} }

var tableFormats = []string{",", "\t", "xlsx"}

// writeTable writes rows without quoting them.
func writeTable(t *testing.T, format string, rows [][]string) (text string) {
	t.Helper()
	if format == "xlsx" {
		return string(xlsx.Book{Sheets: []string{xlsx.Rows(rows...)}}.Bytes(t))
	}
	for _, cells := range rows {
		text += strings.Join(cells, format) + "\n"
	}
	return text
}

// randomTable returns a header and rows, and the files that they describe. Only the first row has no empty cell.
func randomTable(random *rand.Rand) (rows [][]string, files []string) {
	titles := []string{"name", "size", "site", "temp", "note", "ph"}[:3+random.IntN(4)]
	random.Shuffle(len(titles), func(a, b int) { titles[a], titles[b] = titles[b], titles[a] })
	rows = [][]string{titles}
	for n := range 3 + random.IntN(4) {
		values := map[string]string{
			"name": fmt.Sprintf("run%d.raw", n), "size": fmt.Sprint(1000 + random.IntN(9000)), "site": fmt.Sprint("north", n),
			"temp": fmt.Sprint(10 + random.IntN(30)), "note": "dry soil", "ph": fmt.Sprint(n, ".5"),
		}
		cells, meta := make([]string, len(titles)), map[string]string{}
		for c, title := range titles {
			if title == "name" || title == "size" {
				cells[c] = values[title]
			} else if n == 0 || random.IntN(4) > 0 {
				cells[c], meta[title] = values[title], values[title]
			}
		}
		rows, files = append(rows, cells), append(files, fmt.Sprint(values["name"], " ", values["size"], " ", meta))
	}
	return rows, files
}

// damage changes a table at a row below the first, and at a column.
type damage struct {
	name     string
	onlyText bool
	// harmless damage must give the clean result. Ambiguous damage can give another valid table, so a warning
	// suffices. Any other damage must register no wrong file.
	harmless, ambiguous bool
	apply               func(rows [][]string, r, c int) [][]string
}

func ofRow(change func(cells []string, c int) []string) func([][]string, int, int) [][]string {
	return func(rows [][]string, r, c int) [][]string {
		rows[r] = change(rows[r], c)
		return rows
	}
}

func ofHeader(change func(cells []string, c int) []string) func([][]string, int, int) [][]string {
	return func(rows [][]string, _, c int) [][]string { return ofRow(change)(rows, 0, c) }
}

func dropCell(cells []string, c int) []string { return slices.Delete(cells, c, c+1) }

var damages = []damage{
	{name: "empty ends omitted", harmless: true, apply: func(rows [][]string, _, _ int) [][]string {
		for r := range rows {
			rows[r] = strings.Split(strings.TrimRight(strings.Join(rows[r], "|"), "|"), "|")
		}
		return rows
	}},
	{name: "header repeated", harmless: true, apply: func(rows [][]string, r, _ int) [][]string { return slices.Insert(rows, r, nil, rows[0]) }},
	{name: "form above", harmless: true, apply: func(rows [][]string, _, _ int) [][]string {
		return slices.Insert(rows, 0, []string{"Name", "Survey"}, []string{"Date", "2026"})
	}},
	{name: "second table", apply: func(rows [][]string, r, c int) [][]string {
		rows = slices.Insert(rows, r, slices.Clone(rows[0]))
		for _, cells := range rows[r:] {
			other := (c + 1) % len(cells)
			cells[c], cells[other] = cells[other], cells[c]
		}
		return rows
	}},
	{name: "header sorted down", apply: func(rows [][]string, r, _ int) [][]string {
		rows[0], rows[r] = rows[r], rows[0]
		return rows
	}},
	{name: "title repeated", apply: func(rows [][]string, _, _ int) [][]string {
		for r := range rows {
			rows[r] = append(rows[r], []string{"site", "south"}[min(r, 1)])
		}
		return rows
	}},
	{name: "title empty", ambiguous: true, apply: ofHeader(func(cells []string, c int) []string { return slices.Replace(cells, c, c+1, "") })},
	{name: "title lost", ambiguous: true, apply: ofHeader(dropCell)},
	{name: "cell beyond the header", apply: ofRow(func(cells []string, _ int) []string { return append(cells, "x") })},
	{name: "separator in a cell", onlyText: true, apply: ofRow(func(cells []string, c int) []string {
		cells[len(cells)-1] = cmp.Or(cells[len(cells)-1], "1")
		return slices.Insert(cells, c, "1")
	})},
	// If the last cell is empty, the result can equal a valid row with a separator at its end.
	{name: "separator in any row", onlyText: true, ambiguous: true, apply: ofRow(func(cells []string, c int) []string { return slices.Insert(cells, c, "1") })},
	{name: "separator of thousands", onlyText: true, apply: func(rows [][]string, r, _ int) [][]string {
		size := &rows[r][slices.Index(rows[0], "size")]
		*size = (*size)[:1] + "," + (*size)[1:]
		return rows
	}},
	{name: "separator at the end", apply: ofRow(func(cells []string, _ int) []string { return append(cells, "") })},
	{name: "cell lost", onlyText: true, ambiguous: true, apply: ofRow(dropCell)},
	{name: "line break in an inner cell", onlyText: true, apply: func(rows [][]string, r, c int) [][]string {
		needed := max(slices.Index(rows[0], "name"), slices.Index(rows[0], "size"))
		if c = 1 + c%(len(rows[0])-2); c > needed && len(rows[0])-c > needed {
			return rows // each half could be a valid row
		}
		return ofRow(breakCell)(rows, r, c)
	}},
	{name: "line break in the size", onlyText: true, apply: func(rows [][]string, r, _ int) [][]string {
		return ofRow(breakCell)(rows, r, slices.Index(rows[0], "size"))
	}},
	// In the first or last cell, the result can equal a valid row beside a label.
	{name: "line break in any cell", onlyText: true, ambiguous: true, apply: ofRow(breakCell)},
}

func breakCell(cells []string, c int) []string {
	if cells[c] != "" {
		cells[c] = cells[c][:1] + "\n" + cells[c][1:]
	}
	return cells
}

func TestDamagedTablesAreCleanOrReported(t *testing.T) {
	t.Parallel()
	for seed := range uint64(60) {
		for _, format := range tableFormats {
			for _, d := range damages {
				if d.onlyText && format == "xlsx" {
					continue
				}
				random := rand.New(rand.NewPCG(seed, 79))
				rows, want := randomTable(random)
				rows = d.apply(rows, 2+random.IntN(len(rows)-2), random.IntN(len(rows[0])))
				got := importFile(t, writeTable(t, format, rows), withAllColumns())
				about := fmt.Sprintf("seed %d, %s in %q: %q\n%s", seed, d.name, format, rows, got.said())
				if d.harmless {
					require.Empty(t, got.refused, about)
					require.Equal(t, want, got.files, about)
				}
				if !slices.Equal(want, got.files) {
					require.Regexp(t, `in(\[S1\])?:\d+|in row \d+`, got.said(), about)
				}
				if !d.ambiguous {
					require.Subset(t, want, got.files, about)
				}
			}
		}
	}
}

func TestTableThatIsCutOff(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		rows, want := randomTable(rand.New(rand.NewPCG(seed, 79)))
		text := writeTable(t, ",", rows)
		require.Equal(t, outcome{files: want}, importFile(t, text, withAllColumns()))
		lastRow := strings.LastIndex(text[:len(text)-1], "\n") + 1
		for end := len(text) - 2; strings.Trim(text[lastRow:end], ",") != ""; end-- {
			got := importFile(t, text[:end], withAllColumns())
			require.Contains(t, got.said(), fmt.Sprint("in:", len(rows)), text[:end])
			if end <= strings.LastIndex(text, ",") {
				for n, file := range got.files {
					require.Equal(t, strings.Fields(want[n])[:2], strings.Fields(file)[:2], "the name and size in %s", text[:end])
				}
			}
		}
	}
}

func TestDoubtfulRows(t *testing.T) {
	t.Parallel()
	for rows, want := range map[string]string{
		"b.raw,37,wet\n":       `"wet" fits the column note better than temp`,
		"b.raw,1,000,5,\n":     "the row has 5 columns and the header 4",
		"\nb.raw,2\n0,5,wet\n": "the lines 4 and 5 may be one row",
		"b.raw,2,5,5,\n":       "the row has 5 columns and the header 4",
		"b.raw,2,low, dry,\n":  "the row has 5 columns and the header 4",
		"b.raw\n":              "no size",
		"\nDatei,Umfang,Ort,Wert\nb.raw,2,7,wet\n":     "in:4: the row looks like another header",
		"Total size,1,,\nSumme,1,,\nRun 1 total,1,,\n": "row of totals",
	} {
		got := importFile(t, "name,size,temp,note\na.raw,1,5,dry\n"+rows, withAllColumns())
		require.Equal(t, []string{"a.raw 1 map[note:dry temp:5]"}, got.files, rows)
		require.Contains(t, got.said(), want)
	}
	require.Contains(t, importFile(t, "name,size,note\na,1,\"\nb,2,\"\n", withAllColumns()).said(), "seems to contain another row")
}

func TestUnusualTablesAreNotRefused(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"name,size,note\na,1\nb,2\n", "name,size\na,1,\nb,2,\n", "name,size,,\na,1\nb,2\n", "name,size,kind\nname,1,size\nsummer,2,kind\n",
		"name,size,note\na.raw,1,dry\nREADME,2\n", "\"File\nname\",size\na,1\nb,2\n", "name,size\na,1\n\ufeffNAME,Size\nb,2\n",
		"name\tsize\t1\t2\t3\t4\t5\t6\t7\na\t1\nb\t2\n", strings.Repeat("# remark, again\n", 30) + "name,size\na,1\nb,2\n",
		"name,size\na.raw,1\nREADME,2,\n", "name,size,temp\na,1,5\nb,2,6,\n", "name,size,note\na,1,\nb,2,wet,\n", "name,size,note\na,1\nb,2",
		"name,size,adler32\na,1,0cc737eb\nb,0,00000001,,\n", "name,size,note,temp\na.raw,1,dry,5\nREADME,2\n",
		"file\tsize\na\t1\nb\t2\n", "Key|Bytes|mtime|Checksum\na|1|0|0cc737eb\nb|2|0|0cc737eb\n",
		" name | size | x\n--+--+--\n a | 1 | u\n b | 2 | v\n(2 rows)\n",
		"# listing\na\t1\nb\t2\n", "Bucket,Key,Size\n\"b\",\"a\",\"1\"\n\"b\",\"b\",\"2\"\n",
	} {
		got := importFile(t, text, withAllColumns())
		require.Empty(t, got.refused, text)
		require.Len(t, got.files, 2, text)
	}
}

func TestShapeOfIgnoredColumnsRefusesNothing(t *testing.T) {
	t.Parallel()
	got := importFile(t, "name,size,site,temp,note\na,1,x,5,dry\nb,2,x,wet\nc,3,x,5,5,\nd,4,x", Config{})
	require.Empty(t, got.refused)
	require.Len(t, got.files, 4)
}

func TestSecondHeaderOrRowOfWords(t *testing.T) {
	t.Parallel()
	for text, stops := range map[string]bool{
		"name,treated,control\ns1,control,treated\n": false,
		"name,x,y,temp\ns1,name,x,5\n":               false,
		"name,group,control\ns1,control,yes\n":       false,
		"name,kind,level\ns1,dataset,state\n":        false,
		"name,batch\ns1,3\n\ns2,control\n":           false,
		"name,size,note\na,1,\"x\ny\"\nb,much,z\n":   false,
		"name,site,note\ns1,x,y\nnote,name,site\n":   true,
		"name,size,t\nstring,bytes,C\na,1,2\n":       false,
		"name,size,t\n-,bytes,C\na,1,2\n":            false,
		"name,size,t\nname,t,size\na,1,2\n":          true,
		"name,site\ns1,x\nFile name,note\n":          true,
		"name,temp,ph\ns1,25,6\nsample,ph,temp\n":    true,
		"name,size\na,1\n,\nDatei,Umfang\n":          true,
	} {
		said := importFile(t, text, withAllColumns()).said()
		require.Equal(t, stops, strings.Contains(said, "the import stops here"), "%s%s", text, said)
	}
}

func TestRowsAreJudgedByTheOtherRows(t *testing.T) {
	t.Parallel()
	for text, files := range map[string]int{
		"name,size,batch,note\na,1,3,ok\nb,2,4b\nc,3,control\n": 3,
		"name,size,batch,note\na,1,3,ok\nb,2,4\nc,5,ok\n":       2,
		"name,size,note\n1,76,1,x\n2,77,2,\n":                   0,
		"name,\n,x\na,,\n":                                      0,
	} {
		require.Len(t, importFile(t, text, withAllColumns()).files, files, text)
	}
}

func TestLineBreakInATitleBecomesASpace(t *testing.T) {
	t.Parallel()
	require.Equal(t, outcome{files: []string{"a 1 map[dry mass:2]"}}, importFile(t, "name,size,\"dry\nmass\"\na,1,2\n", withAllColumns()))
}
