// Package testworkbook writes .xlsx workbooks for tests from pieces of XML.
package testworkbook

import (
	"archive/zip"
	"bytes"
	"fmt"
	"html"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Book is the content of a workbook.
type Book struct {
	// Sheets have the content of the element worksheet. Their names are S1, S2 and so on.
	Sheets []string
	// Formats are the number formats of the styles from 1: a code, or # and the number of a built-in format.
	Formats []string
	// Texts is the content of the element with the shared texts, and Settings comes before the list of sheets.
	Texts, Settings string
	// Parts add to or replace the parts of the archive.
	Parts map[string]string
}

// Rows returns the element sheetData. A cell is an element if it begins with <, and otherwise a text.
func Rows(rows ...[]string) string {
	var xml strings.Builder
	for _, cells := range rows {
		xml.WriteString("<row>")
		for _, cell := range cells {
			if !strings.HasPrefix(cell, "<") {
				cell = `<c t="inlineStr"><is><t>` + html.EscapeString(cell) + "</t></is></c>"
			}
			xml.WriteString(cell)
		}
		xml.WriteString("</row>")
	}
	return "<sheetData>" + xml.String() + "</sheetData>"
}

// Number returns a cell with a number and a style.
func Number(stored string, style int) string {
	return fmt.Sprintf(`<c s="%d"><v>%s</v></c>`, style, stored)
}

// Bytes returns the file.
func (b Book) Bytes(t testing.TB) []byte {
	t.Helper()
	link := func(id, kind, target string) string {
		return fmt.Sprintf(`<Relationship Id="%s" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/%s" Target="%s"/>`, id, kind, target)
	}
	parts := map[string]string{"xl/sharedStrings.xml": "<sst>" + b.Texts + "</sst>", "xl/styles.xml": b.styles()}
	sheets, links := "", link("s", "styles", "styles.xml")+link("t", "sharedStrings", "/xl/sharedStrings.xml")
	for i, sheet := range b.Sheets {
		name := "S" + strconv.Itoa(i+1)
		parts["xl/worksheets/"+name+".xml"] = "<worksheet>" + sheet + "</worksheet>"
		sheets += fmt.Sprintf(`<sheet name="%s" sheetId="%d" r:id="%[1]s"/>`, name, i+1)
		links += link(name, "worksheet", "worksheets/"+name+".xml")
	}
	parts["_rels/.rels"] = "<Relationships>" + link("w", "officeDocument", "xl/workbook.xml") + "</Relationships>"
	parts["xl/_rels/workbook.xml.rels"] = "<Relationships>" + links + "</Relationships>"
	parts["xl/workbook.xml"] = `<workbook xmlns:r="r">` + b.Settings + "<sheets>" + sheets + "</sheets></workbook>"
	maps.Copy(parts, b.Parts)
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		part, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		require.NoError(t, err)
		_, err = part.Write([]byte(parts[name]))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	return file.Bytes()
}

func (b Book) styles() string {
	declared, styles := "", `<xf numFmtId="0"/>`
	for i, code := range b.Formats {
		id, err := strconv.Atoi(strings.TrimPrefix(code, "#"))
		if err != nil || !strings.HasPrefix(code, "#") {
			id = 164 + i
			declared += fmt.Sprintf(`<numFmt numFmtId="%d" formatCode="%s"/>`, id, html.EscapeString(code))
		}
		styles += fmt.Sprintf(`<xf numFmtId="%d"/>`, id)
	}
	return "<styleSheet><numFmts>" + declared + `</numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>` + styles + "</cellXfs></styleSheet>"
}
