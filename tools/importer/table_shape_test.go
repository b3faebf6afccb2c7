package importer

import (
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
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

func leniently() Config { return Config{Meta: []string{"*"}, Lenient: true} }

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
	// harmless damage must give the clean result. Damage ofRow changes only one row, and ofHeader only the header.
	harmless, ofRow, ofHeader bool
	apply                     func(rows [][]string, r, c int) [][]string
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
	{name: "title repeated", ofHeader: true, apply: func(rows [][]string, _, _ int) [][]string {
		for r := range rows {
			rows[r] = append(rows[r], []string{"site", "south"}[min(r, 1)])
		}
		return rows
	}},
	// A first column without a title is an index, and no damage.
	{name: "title empty", ofHeader: true, apply: ofHeader(func(cells []string, c int) []string { return slices.Replace(cells, max(c, 1), max(c, 1)+1, "") })},
	{name: "title lost", onlyText: true, ofHeader: true, apply: ofHeader(dropCell)},
	{name: "cell beyond the header", ofRow: true, apply: ofRow(func(cells []string, _ int) []string { return append(cells, "x") })},
	{name: "separator in a cell", onlyText: true, ofRow: true, apply: ofRow(func(cells []string, c int) []string { return slices.Insert(cells, c, "1") })},
	{name: "separator of thousands", onlyText: true, ofRow: true, apply: func(rows [][]string, r, _ int) [][]string {
		size := &rows[r][slices.Index(rows[0], "size")]
		*size = (*size)[:1] + "," + (*size)[1:]
		return rows
	}},
	{name: "separator at the end", ofRow: true, apply: ofRow(func(cells []string, _ int) []string { return append(cells, "") })},
	{name: "cell lost", onlyText: true, ofRow: true, apply: ofRow(dropCell)},
	{name: "line break in a cell", onlyText: true, ofRow: true, apply: ofRow(breakCell)},
}

func breakCell(cells []string, c int) []string {
	if cells[c] != "" {
		cells[c] = cells[c][:1] + "\n" + cells[c][1:]
	}
	return cells
}

// namesLine reports whether a refusal or a warning names a line.
func (o outcome) namesLine(line int) bool {
	return regexp.MustCompile(fmt.Sprintf(`(in(\[S1\])?:|line |in row )%d\b`, line)).MatchString(o.said())
}

func TestDamagedTablesAreCleanOrReported(t *testing.T) {
	t.Parallel()
	for seed := range uint64(40) {
		for _, format := range tableFormats {
			for _, d := range damages {
				if d.onlyText && format == "xlsx" {
					continue
				}
				random := rand.New(rand.NewPCG(seed, 79))
				rows, want := randomTable(random)
				r := 2 + random.IntN(len(rows)-2)
				rows = d.apply(rows, r, random.IntN(len(rows[0])))
				text := writeTable(t, format, rows)
				got := importFile(t, text, leniently())
				about := fmt.Sprintf("seed %d, %s in %q: %q\n%s", seed, d.name, format, rows, got.said())
				switch {
				case d.harmless:
					require.Empty(t, got.refused, about)
					require.Equal(t, want, got.files, about)
				case slices.Equal(want, got.files):
				case d.ofHeader: // a message names the header, or else each row that it spoils
					for n, file := range want {
						require.True(t, got.namesLine(1) || got.namesLine(n+2) || slices.Contains(got.files, file), about)
					}
				case d.ofRow:
					isSplit := strings.Contains(strings.Join(rows[r], ""), "\n")
					require.True(t, got.namesLine(r+1) || isSplit && got.namesLine(r+2), about)
					require.Subset(t, got.files, slices.Delete(slices.Clone(want), r-1, r), about)
					if !isSplit { // a line break in the first or last cell leaves one row of the full width
						strict := importFile(t, text, withAllColumns())
						require.Subset(t, want, strict.files, about)
					}
				default:
					require.True(t, got.namesLine(r+1), about)
					require.Subset(t, want, got.files, about)
				}
			}
		}
	}
}

// randomRow returns a row that may be uneven, and whose cells may be in any column. Only its name has its number.
func randomRow(random *rand.Rand, titles []string, number int) []string {
	values := []string{"", "", "NA", "7", "20", "1000", "4b", "X", "dry soil", "control", "2026-01-01", "0cc737eb", "214382571", "16422626", "bytes"}
	cells := make([]string, len(titles), len(titles)+1)
	for c, title := range titles {
		switch cells[c] = values[random.IntN(len(values))]; {
		case title == "name":
			cells[c] = fmt.Sprint("file", number, []string{"", ".raw"}[random.IntN(2)])
		case title == "size" && random.IntN(5) > 0:
			cells[c] = fmt.Sprint(random.IntN(5000))
		}
	}
	switch random.IntN(4) {
	case 0:
		return cells[:1+random.IntN(len(cells))]
	case 1:
		return append(cells, values[random.IntN(4)])
	}
	return cells
}

// The result of a table equals the results of its rows, each imported alone. So no change of one row affects another.
func TestOnlyItsOwnCellsRefuseARow(t *testing.T) {
	t.Parallel()
	accepted, all := 0, 0
	for seed := range uint64(90) {
		random := rand.New(rand.NewPCG(seed, 88))
		titles := []string{"name", "size", "batch", "adler32", "note", "note"}[:2+random.IntN(5)]
		random.Shuffle(len(titles), func(a, b int) { titles[a], titles[b] = titles[b], titles[a] })
		format, cfg := tableFormats[seed%3], Config{Meta: []string{"*"}, Lenient: seed%5 != 0}
		rows := [][]string{titles}
		var want []string
		for n := range 6 {
			row := randomRow(random, titles, n)
			rows, want = append(rows, row), append(want, importFile(t, writeTable(t, format, [][]string{titles, row}), cfg).files...)
		}
		got := importFile(t, writeTable(t, format, rows), cfg)
		require.Equal(t, want, got.files, "seed %d in %q: %q\n%s", seed, format, rows, got.said())
		accepted, all = accepted+len(want), all+len(rows)-1
	}
	require.InDelta(t, 0.5, float64(accepted)/float64(all), 0.3, "many rows must be accepted, and many refused")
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
			// Only a cut in the last column leaves all cells. In metadata, it looks like an ordinary export.
			if last := rows[0][len(rows[0])-1]; end <= strings.LastIndex(text, ",") || last == "name" || last == "size" {
				require.True(t, got.namesLine(len(rows)), text[:end])
			}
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
		"b.raw,1,000,5,x\n":         "the row has 5 columns and the header 4",
		"b.raw\n":                   "the row has 1 columns and the header 4",
		"b.raw,2":                   "may be cut off",
		"\nDatei,Umfang,Ort,Wert\n": `in:4: column size: "Umfang" is not a size`,
		"Total size,1,,\nSumme,1,,\nRun 1 total,1,,\n": "row of totals",
	} {
		got := importFile(t, "name,size,temp,note\na.raw,1,5,dry\n"+rows, withAllColumns())
		require.Equal(t, []string{"a.raw 1 map[note:dry temp:5]"}, got.files, rows)
		require.Contains(t, got.said(), want)
	}
	require.Contains(t, importFile(t, "name,size,note\na,1,\"\nb,2,\"\n", withAllColumns()).said(), "in:2: the quotation mark")
}

func TestUnusualTablesAreNotRefused(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"name,size,note\na,1\nb,2\n", "name,size\na,1,\nb,2,\n", "name,size,,\na,1\nb,2\n", "name,size,kind\nname,1,size\nsummer,2,kind\n",
		"name,size,note\na.raw,1,dry\nREADME,2\n", "\"File\nname\",size\na,1\nb,2\n", "name,size\na,1\n\ufeffNAME,Size\nb,2\n",
		"name\tsize\t1\t2\t3\t4\t5\t6\t7\na\t1\nb\t2\n", strings.Repeat("# remark, again\n", 30) + "name,size\na,1\nb,2\n",
		"name,size\na.raw,1\nREADME,2,\n", "name,size,temp\na,1,5\nb,2,6,\n", "name,size,note\na,1,\nb,2,wet,\n",
		"name,size,adler32\na,1,0cc737eb\nb,0,00000001,,\n", "name,size,note,temp\na.raw,1,dry,5\nREADME,2\n",
		"file\tsize\na\t1\nb\t2\n", "Key|Bytes|mtime|Checksum\na|1|0|0cc737eb\nb|2|0|0cc737eb\n",
		" name | size | x\n--+--+--\n a | 1 | u\n b | 2 | v\n(2 rows)\n",
		"# listing\na\t1\nb\t2\n", "Bucket,Key,Size\n\"b\",\"a\",\"1\"\n\"b\",\"b\",\"2\"\n",
	} {
		got := importFile(t, text, leniently())
		require.Empty(t, got.refused, text)
		require.Len(t, got.files, 2, text)
	}
}

func TestUnevenRowsAreNamedOrRefused(t *testing.T) {
	t.Parallel()
	const text = "name,size,temp,ph\na,1000,20,7\nb,2000,21\nc,22,7\nd,4,5,6,\n"
	got := importFile(t, text, leniently())
	require.Len(t, got.files, 4)
	require.Regexp(t, `3 columns and the header 4.*\(2 items, first in:3, line 4\)\n.*5 columns and the header 4.*\(1 items, first in:5\)$`, got.said())
	got = importFile(t, text, withAllColumns())
	require.Equal(t, []string{"a 1000 map[ph:7 temp:20]"}, got.files)
	require.Len(t, got.refused, 3)
	got = importFile(t, "name,size,note\n"+strings.Repeat("a,1\n", 200), Config{Lenient: true})
	require.Contains(t, got.said(), "line 101, and more)")
}

func TestSecondHeaderOrRowOfWords(t *testing.T) {
	t.Parallel()
	for text, stops := range map[string]bool{
		"name,treated,control\ns1,control,treated\n":          false,
		"name,x,y,temp\ns1,name,x,5\n":                        false,
		"name,group,control\ns1,control,yes\n":                false,
		"name,kind,level\ns1,dataset,state\n":                 false,
		"name,batch\ns1,3\n\ns2,control\n":                    false,
		"name,size,note\na,1,\"x\ny\"\nb,much,z\n":            false,
		"name,site,note\ns1,x,y\nnote,name,site\n":            true,
		"name,size,t\nstring,bytes,C\na,1,2\n":                false,
		"name,size,t\n-,bytes,C\na,1,2\n":                     false,
		"name,size,t\nname,t,size\na,1,2\n":                   true,
		"name,site\ns1,x\nFile name,note\n":                   true,
		"name,bytes,t\n-,bytes,C\na,1,2\n":                    false,
		"name,size,t\nName,T,Size\na,1,2\n":                   true,
		"name,size,t\nfile, t, size\na,1,2\n":                 true,
		"name,size,t\na,1,2\n\nChecked by,Approved by,Date\n": false,
		"name,size,t\na,1,2\n\nSigned,Name,Date\n":            false,
	} {
		said := importFile(t, text, withAllColumns()).said()
		require.Equal(t, stops, strings.Contains(said, "the import stops here"), "%s%s", text, said)
	}
}

func TestRowOfTitlesUnderAnUnknownNameIsNamed(t *testing.T) {
	t.Parallel()
	require.Regexp(t, `titles as their values.*in:3`, importFile(t, "name,temp,ph\ns1,25,6\nsample,ph,temp\n", withAllColumns()).said())
}

func TestLineBreakInATitleBecomesASpace(t *testing.T) {
	t.Parallel()
	require.Equal(t, outcome{files: []string{"a 1 map[dry mass:2]"}}, importFile(t, "name,size,\"dry\nmass\"\na,1,2\n", withAllColumns()))
}
