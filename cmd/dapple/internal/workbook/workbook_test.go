package workbook

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

func TestCellsKeepTheirValues(t *testing.T) {
	made, name := excelize.NewFile(), filepath.Join(t.TempDir(), "a.xlsx")
	for cell, c := range map[string]struct {
		value  any
		format string
	}{
		"A2": {123456789012, "0.00E+00"}, "B2": {45355.25, "dd.mm.yyyy hh:mm"}, "C2": {45355, "mm-dd-yy"}, "D2": {0.1, "0%"}, "E2": {7, "000"},
		"F2": {true, "General"}, "G2": {"a,b", "@"}, "H2": {0.25, "h:mm"}, "I2": {1234567, "#,##0"},
		"A3": {45355, `0 "octets"`}, "B3": {123456, "00-00-00"}, "C3": {45355, "yyyy-mm"}, "D3": {45355, "m/d"}, "E3": {45355, `yyyy"年"m"月"d"日"`},
		"F3": {45355, "mmmm yyyy"}, "G3": {1.1, `0.0 "kg"`}, "H3": {45355.75, "d-mmm-yy h:mm AM/PM"}, "I3": {1.25, "[h]:mm"},
	} {
		style, err := made.NewStyle(&excelize.Style{CustomNumFmt: &c.format})
		require.NoError(t, errors.Join(err, made.SetCellValue("Sheet1", cell, c.value), made.SetCellStyle("Sheet1", cell, cell, style)))
	}
	_, err := made.NewSheet("Old")
	require.NoError(t, errors.Join(err, made.SetSheetVisible("Old", false), made.SaveAs(name)))
	f, err := os.Open(name)
	require.NoError(t, err)
	defer f.Close()
	require.True(t, Is(f))
	book, err := Open(name)
	require.NoError(t, err)
	require.Equal(t, []Sheet{{"Sheet1", false}, {"Old", true}}, book.Sheets())
	text, err := io.ReadAll(book.CSV("Sheet1"))
	require.NoError(t, err)
	require.Equal(t, "\n123456789012,2024-03-04 06:00:00,2024-03-04,0.1,007,TRUE,\"a,b\",6:00,1234567\n"+
		"45355,123456,2024-03-04,2024-03-04,2024-03-04,2024-03-04,1.1,2024-03-04 18:00:00,30:00\n", string(text))
	_, err = io.ReadAll(book.CSV("Missing"))
	require.Error(t, err)
	require.NoError(t, book.Close())
}

func TestOtherArchivesAreRefused(t *testing.T) {
	archive := func(header zip.FileHeader) []byte {
		var b bytes.Buffer
		w := zip.NewWriter(&b)
		part, err := w.CreateRaw(&header)
		require.NoError(t, err)
		_, err = part.Write(make([]byte, header.CompressedSize64))
		require.NoError(t, errors.Join(err, w.Close()))
		return b.Bytes()
	}
	for cause, content := range map[string][]byte{
		"not a valid zip": []byte("PK\x03\x04"),
		"no sheets":       archive(zip.FileHeader{Name: "content.xml"}),
		"too large":       archive(zip.FileHeader{Name: "xl/styles.xml", UncompressedSize64: 1 << 30}),
		"checksum error":  archive(zip.FileHeader{Name: "xl/worksheets/sheet1.xml", CRC32: 1, CompressedSize64: 1, UncompressedSize64: 1}),
	} {
		name := filepath.Join(t.TempDir(), "a.xlsx")
		require.NoError(t, os.WriteFile(name, content, 0o600))
		_, err := Open(name)
		require.ErrorContains(t, err, cause)
	}
}
