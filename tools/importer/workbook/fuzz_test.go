package workbook

import (
	"testing"

	"github.com/stretchr/testify/require"

	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
)

// FuzzWorkbook changes the parts of a workbook, and one byte of its archive. Rows must come in order, and within
// the limits on which the importer relies.
func FuzzWorkbook(f *testing.F) {
	rows := xlsx.Rows([]string{"name", `<c t="s"><v>0</v></c>`}, nil, []string{xlsx.Number("45355.25", 1), `<c r="D3" t="b"><f>1</f><v>1</v></c>`})
	f.Add(rows, "<si><r><t>a_x000A_</t></r></si>", "yyyy-mm-dd", "", uint16(0), byte(0))
	f.Add(rows+`<mergeCells><mergeCell ref="B1:B3"/></mergeCells>`, "<si><t>b</t></si>", "[h]:mm", `<workbookPr date1904="1"/>`, uint16(0), byte(0))
	f.Add(xlsx.Rows([]string{`<c t="d"><v>2024-03-04T06:00:00Z</v></c>`, xlsx.Number("7", 1)}), "", "000", "", uint16(40), byte(1))
	const cell = "<c><v>1</v></c>"
	for _, sheet := range []string{
		"<row>" + cell + "</row>",
		"<sheetData><row>" + cell + "</row></sheetData><row>" + cell + "</row>",
		"<sheetData><row>" + cell + "<row/>" + cell + "</row></sheetData>",
		`<sheetData><row r="9223372036854775807"/><row>` + cell + "</row></sheetData>",
	} {
		f.Add(sheet, "", "", "", uint16(0), byte(0))
	}
	f.Fuzz(func(t *testing.T, sheet, texts, format, settings string, place uint16, flip byte) {
		file := xlsx.Book{Sheets: []string{sheet}, Texts: texts, Formats: []string{format}, Settings: settings}.Bytes(t)
		file[int(place)%len(file)] ^= flip
		read, _ := readRows(t, file)
		previous := 0
		for _, row := range read {
			require.Greater(t, row.Number, previous)
			require.NotEmpty(t, row.Cells)
			require.LessOrEqual(t, len(row.Cells), maxColumns)
			previous = row.Number
		}
	})
}
