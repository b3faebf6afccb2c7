package workbook

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
)

// readRows returns the rows of the first sheet of a file.
func readRows(t *testing.T, file []byte) (rows []Row, err error) {
	t.Helper()
	book, err := Open(t.Context(), bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	defer func() { require.NoError(t, book.Close()) }()
	err = book.Sheets[0].Rows(t.Context(), func(row Row) error {
		rows = append(rows, Row{Number: row.Number, Cells: slices.Clone(row.Cells)})
		return nil
	})
	return rows, err
}

func readCell(t *testing.T, book xlsx.Book, cell string) Cell {
	t.Helper()
	book.Sheets = []string{xlsx.Rows([]string{cell, "end"})}
	rows, err := readRows(t, book.Bytes(t))
	require.NoError(t, err, cell)
	return rows[0].Cells[0]
}

func TestTheFormatSaysWhetherANumberIsADate(t *testing.T) {
	for _, c := range []struct {
		stored, want string
		kind         Kind
		formats      []string
	}{
		{"45355", "2024-03-04", Time, []string{
			"yyyymmdd", "yymmdd", "ddmmyyyy", "yyyy", "[$-407]mmmm yyyy", "mmm-yy", "mmmm", "m/d", `yyyy"年"m"月"d"日"`, `DD\.MM\.YYYY;@`, "#14", "#31", "h:mm",
		}},
		{"45355.41666666666", "2024-03-04 10:00:00", Time, []string{"yyyymmdd_hhmmss", "d-mmm-yy h:mm AM/PM", "#22", "yyyy-mm-dd hh:mm:ss.000"}},
		{"45355.99999768519", "2024-03-04 23:59:59.8", Time, []string{"yyyy-mm-dd"}},
		{"0.25", "06:00:00", Time, []string{"h:mm", "#21", "mm:ss.0"}},
		{"100.25", "2406:00:00", Time, []string{"[h]:mm", "#46", "[mm]:ss"}},
		{"-0.25", "-06:00:00", Time, []string{"[h]:mm"}},
		{"847219", "847219", Number, []string{`0.0,," MB"`, `0.0," kB"`, `0 "days"`, `0\d`, "0.0 mm", "00-00-00", "[Red]General", "[$-407]General", "@", "#3", "000"}},
		{"28008.77", "28008.77", Number, []string{"#,##0", "0%", "00000000"}},
		{"0.10000000000000001", "0.1", Number, []string{"#9"}},
		{"1.2E3", "1200", Number, []string{"#0"}},
		{"12345678901234567", "12345678901234567", Number, []string{"#0"}},
		{"7", "007", Number, []string{"000"}},
	} {
		for _, format := range c.formats {
			require.Equal(t, Cell{Text: c.want, Kind: c.kind}, readCell(t, xlsx.Book{Formats: []string{format}}, xlsx.Number(c.stored, 1)), format)
		}
	}
	for _, format := range []string{"0.00E+00", "#11"} {
		require.Equal(t, Cell{"123456789012", Number, true}, readCell(t, xlsx.Book{Formats: []string{format}}, xlsx.Number("123456789012", 1)))
	}
	mac := xlsx.Book{Formats: []string{"#14"}, Settings: `<workbookPr date1904="1"/><ext><workbookPr/></ext>`}
	require.Equal(t, "2024-03-04", readCell(t, mac, xlsx.Number("43893", 1)).Text)
}

func TestTypesOfCells(t *testing.T) {
	book := xlsx.Book{Texts: "<si><t/></si><si>\n<r><t>a </t></r><r><t>b</t></r><rPh><t>hint</t></rPh></si>", Formats: []string{"#14"}}
	for cell, want := range map[string]Cell{
		"1e5": {Text: "1e5"}, "a_x000D__xD83D__xDE00_b_x005F_x0041_": {Text: "a\r😀b_x0041_"},
		`<c t="s"><v>1</v></c>`: {Text: "a b"}, `<c t="s"><v>0</v></c>`: {}, `<c s="1"/>`: {},
		`<c t="inlineStr"><v>a</v><is><t>a</t></is></c>`: {Text: "a"},
		`<c t="b"><v>1</v></c>`:                          {Text: "TRUE", Kind: Boolean},
		`<c t="d"><v>2024-03-04T06:00:00Z</v></c>`:       {Text: "2024-03-04 06:00:00", Kind: Time},
		`<c t="d"><v>2024-03-04</v></c>`:                 {Text: "2024-03-04", Kind: Time},
		`<c><f>1-1</f><v>0</v></c>`:                      {Text: "0", Kind: Number},
		`<c t="str"><f>""</f><v></v></c>`:                {},
	} {
		require.Equal(t, want, readCell(t, book, cell), cell)
	}
	book.Settings = `<calcPr fullCalcOnLoad="1"/>`
	for cell, cause := range map[string]string{
		`<c><f>1+1</f><v/></c>`: "no result", `<c t="str"><f>A9</f></c>`: "no result", `<c><f>1+1</f><v>0</v></c>`: "no result",
		`<c t="e"><v>#N/A</v></c>`: "#N/A", xlsx.Number("NaN", 0): "not a number", xlsx.Number("1,5", 0): "not a number",
		xlsx.Number("60", 1): "no day", xlsx.Number("1e300", 1): "no day",
	} {
		got := readCell(t, book, cell)
		require.Equal(t, Invalid, got.Kind, cell)
		require.Contains(t, got.Text, cause, cell)
	}
}

func TestMergedAndSparseCells(t *testing.T) {
	sheet := `<sheetData><row r="2"><c r="A2"><v>1</v></c><c r="C2"><v>7</v></c></row><row r="3"><c r="A3"><v>2</v></c></row><row r="4"/>
		<row r="5"><c r="A5"><v>3</v></c></row><row><c><v>4</v></c></row></sheetData><mergeCells><mergeCell ref="C2:D5"/><mergeCell ref="A6:B6"/></mergeCells>`
	rows, err := readRows(t, xlsx.Book{Sheets: []string{sheet}}.Bytes(t))
	require.NoError(t, err)
	n := func(text string) Cell { return Cell{Text: text, Kind: Number} }
	require.Equal(t, []Row{
		{Number: 2, Cells: []Cell{n("1"), {}, n("7")}},
		{Number: 3, Cells: []Cell{n("2"), {}, n("7")}},
		{Number: 5, Cells: []Cell{n("3"), {}, n("7")}},
		{Number: 6, Cells: []Cell{n("4")}},
	}, rows)
}

func TestManyTextsLeaveNoFile(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	var (
		texts strings.Builder
		cells [][]string
	)
	text := func(n int) string { return fmt.Sprint(n, strings.Repeat("x", 30000)) }
	for n := range 2*textsInMemory/30000 + 9 {
		texts.WriteString("<si><t>" + text(n) + "</t></si>")
		cells = append(cells, []string{fmt.Sprintf(`<c t="s"><v>%d</v></c>`, n)})
	}
	rows, err := readRows(t, xlsx.Book{Texts: texts.String(), Sheets: []string{xlsx.Rows(cells...)}}.Bytes(t))
	require.NoError(t, err)
	require.Len(t, rows, len(cells))
	for n, row := range rows {
		require.Equal(t, text(n), row.Cells[0].Text)
	}
	left, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestBrokenAndCostlyWorkbooksGiveNoRow(t *testing.T) {
	after := func(cells ...string) xlsx.Book {
		return xlsx.Book{Sheets: []string{xlsx.Rows([]string{"intact"}, cells)}, Texts: "<si><t>" + strings.Repeat("x", 32767) + "</t></si>"}
	}
	with := func(part, content string) xlsx.Book {
		return xlsx.Book{Sheets: []string{""}, Parts: map[string]string{part: content}}
	}
	crowded := with("", "")
	for n := range maxDirectory / 60000 * 2 {
		crowded.Parts[fmt.Sprint(n, strings.Repeat("x", 60000))] = ""
	}
	for cause, book := range map[string]xlsx.Book{
		"at row 2: xl/worksheets/S1.xml: XML syntax error": after(`<c t="str"><v>R & D</v></c>`),
		"illegal character":     after("<c t=\"str\"><v>\x01</v></c>"),
		"no text with":          after(`<c t="s"><v>1</v></c>`),
		"no style with":         after(xlsx.Number("1", 5)),
		"unknown type":          after(`<c t="x"><v>1</v></c>`),
		"out of order":          after(`<c r="B2"/>`, `<c r="B2"/>`),
		"beyond the last":       after(`<c r="ZZZZZZZZZZZZZZZZ2"/>`),
		"row is longer":         after(slices.Repeat([]string{`<c t="s"><v>0</v></c>`}, maxColumns)...),
		"a cell has more":       after(`<c t="inlineStr"><is>` + strings.Repeat("<t>0123456789</t>", maxCell/9) + "</is></c>"),
		"has a text or nested":  after(strings.Repeat("x", 2<<20)),
		"next row has":          {Sheets: []string{`<sheetData><row r="2"/><row r="2"/></sheetData>`}},
		"outside a row":         {Sheets: []string{`<sheetData><c><v>1</v></c></sheetData>`}},
		"contains another row":  after("<row/>"),
		"not a range":           {Sheets: []string{`<mergeCell ref="x"/>`}},
		"no sheets":             {},
		"more than 1000 sheets": {Sheets: make([]string, maxSheets+1)},
		"unexpected EOF":        with("xl/worksheets/S1.xml", "<worksheet><sheetData>"),
		"no XML element":        with("xl/worksheets/S1.xml", ""),
		"is missing":            with("xl/_rels/workbook.xml.rels", "<Relationships/>"),
		"too large":             with("xl/styles.xml", strings.Repeat("<xf/>", maxKept/4)),
		"too many parts":        crowded,
	} {
		rows, err := readRows(t, book.Bytes(t))
		require.ErrorContains(t, err, cause)
		require.Empty(t, rows, cause)
	}
	rows, err := readRows(t, bytes.Replace(after("b").Bytes(t), []byte("intact"), []byte("intakt"), 1))
	require.ErrorContains(t, err, "checksum error")
	require.Empty(t, rows)
	_, err = readRows(t, []byte("PK\x03\x04"))
	require.ErrorContains(t, err, "not a valid zip")
}
