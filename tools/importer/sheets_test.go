package importer

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
)

// previewBook returns the files of a workbook, and its refusals, warnings and error.
func previewBook(t *testing.T, book xlsx.Book) (files []File, said string) {
	t.Helper()
	say := func(text string) { said += text + "\n" }
	cfg, file := Config{Scope: "s", RSE: "R", Meta: []string{"*"}, Refused: func(r Refusal) { say(r.String()) }, Warning: say}, bytes.NewReader(book.Bytes(t))
	require.True(t, IsWorkbook(file))
	sources, opened, err := cfg.OpenSheets(t.Context(), "in", io.NewSectionReader(file, 0, file.Size()))
	if err == nil {
		defer opened.Close()
		_, err = Preview(t.Context(), cfg, func(f File) { files = append(files, f) }, sources...)
	}
	if err != nil {
		say(err.Error())
	}
	return files, said
}

// previewCell reads a table with one file. The style 1 is scientific, and 2 is a date.
func previewCell(t *testing.T, title, cell string) (files []File, said string) {
	t.Helper()
	rows := xlsx.Rows([]string{"name", title, "size"}, []string{"f", cell, xlsx.Number("4000", 0)})
	if title == "size" {
		rows = xlsx.Rows([]string{"name", title}, []string{"f", cell})
	}
	return previewBook(t, xlsx.Book{Sheets: []string{rows}, Formats: []string{"#11", "#14"}})
}

func TestMetadataHaveTheTypesOfTheirCells(t *testing.T) {
	t.Parallel()
	for cell, want := range map[string]any{
		"1e5": "1e5", "1,2": "1,2", "−0.5": "−0.5", "TRUE": "TRUE", `<c t="b"><v>1</v></c>`: true, xlsx.Number("45355", 2): "2024-03-04",
		xlsx.Number("1.234", 0): json.Number("1.234"), xlsx.Number("6.328E-7", 1): json.Number("6.328e-7"),
	} {
		files, said := previewCell(t, "v", cell)
		require.Len(t, files, 1, said)
		require.Equal(t, want, files[0].Meta["v"], cell)
		require.Equal(t, cell == "1,2" || cell == "−0.5", strings.Contains(said, "v has numbers that are stored as texts"), cell)
	}
}

func TestGuardsOfTablesApplyToSheets(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{
		{"adler32", xlsx.Number("16620100", 1), "format the column as text"},
		{"adler32", xlsx.Number("16620100", 0), "format the column as text"},
		{"checksum", xlsx.Number("1.234E+31", 1), "format the column as text"},
		{"md5", xlsx.Number("12340000000000000000000000000000", 0), "format the column as text"},
		{"size", xlsx.Number("123457000000", 1), "lost its last digits"},
		{"v", "#DIV/0!", "error of a spreadsheet"},
		{"dataset", `<c t="e"><v>#REF!</v></c>`, "error of a spreadsheet"},
		{"v", `<c><f>1+1</f><v/></c>`, "no result"},
	} {
		files, said := previewCell(t, c[0], c[1])
		require.Empty(t, files, c)
		require.Contains(t, said, "in[S1]:2: column "+c[0], c)
		require.Contains(t, said, c[2], c)
	}
	for cell, want := range map[string]string{"166201e2": "166201e2", xlsx.Number("16620123", 0): "16620123", xlsx.Number("1234567", 0): "01234567", xlsx.Number("1", 0): "00000001"} {
		files, said := previewCell(t, "adler32", cell)
		require.Len(t, files, 1, said)
		require.Equal(t, want, files[0].Adler32)
	}
	files, said := previewCell(t, "lifetime", "2 ns")
	require.Empty(t, files)
	require.Contains(t, said, "in[S1]:1: the column lifetime is a built-in key")
}

func TestSheetsThatAreNotImportedAreNamed(t *testing.T) {
	t.Parallel()
	good := xlsx.Rows([]string{"Run 1"}, nil, []string{"name", "size"}, []string{"f", "1"})
	files, said := previewBook(t, xlsx.Book{Sheets: []string{good, "", strings.Replace(good, "</sheetData>", "<row>&</row></sheetData>", 1)}})
	require.Len(t, files, 1)
	require.Contains(t, said, "in[S2]: the sheet has no header")
	require.Contains(t, said, "in[S3]: the sheet cannot be read: at row 5")

	hidden := `<workbook><sheets><sheet name="Old" state="hidden" id="S1"/></sheets></workbook>`
	_, said = previewBook(t, xlsx.Book{Sheets: []string{good}, Parts: map[string]string{"xl/workbook.xml": hidden}})
	require.Contains(t, said, "in[Old]: the sheet is hidden")
	require.Contains(t, said, "no sheet has a table")
	_, said = previewBook(t, xlsx.Book{})
	require.Contains(t, said, "not a readable .xlsx workbook")
}
