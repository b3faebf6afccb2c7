package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/importer/workbook"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// IsWorkbook reports whether a file begins as an .xlsx workbook does.
func IsWorkbook(file io.ReaderAt) bool {
	var begin [4]byte
	_, err := file.ReadAt(begin[:], 0)
	return err == nil && string(begin[:]) == "PK\x03\x04"
}

// sheetContent lets a spreadsheet's sheet stand in for the io.Reader of an import Source. Its Read always fails:
// the importer unwraps the sheet and reads its typed cells directly.
type sheetContent struct{ *workbook.Sheet }

func (sheetContent) Read([]byte) (int, error) {
	return 0, errors.New("a sheet is not text: pass its Source to the import unchanged")
}

// OpenSheets returns an import source for each visible sheet of an .xlsx workbook that has a table, and calls c.Warning
// for each other sheet. It finds the headers with c.Meta and c.Columns. Only this package can read these sources, and
// their Version field is empty. Close the workbook and the file after the import.
func (c Config) OpenSheets(ctx context.Context, name string, file *io.SectionReader) ([]Source, io.Closer, error) {
	naming, err := c.newNaming()
	if err != nil {
		return nil, nil, err
	}
	book, err := workbook.Open(ctx, file, file.Size())
	if err != nil {
		return nil, nil, fmt.Errorf("%s: this is not a readable .xlsx workbook: %w; save the table as CSV", name, err)
	}
	var sources []Source
	var skipped []string
	for _, sheet := range book.Sheets {
		source := Source{Name: fmt.Sprintf("%s[%s]", name, sheet.Name), Reader: sheetContent{sheet}}
		if sheet.Hidden {
			skipped = append(skipped, source.Name+": the sheet is hidden, and is not imported")
			continue
		}
		switch h, err := findHeader(ctx, naming, source.Name, sheet); {
		case err != nil:
			return nil, nil, errors.Join(err, book.Close())
		case h == nil:
			skipped = append(skipped, source.Name+": the sheet has no header, and is not imported")
		case h.Known == 0:
			skipped = append(skipped, fmt.Sprintf("%s: the sheet has no header that fits, and is not imported: in row %d, %v", source.Name, h.Line, unknownTitles(h.Titles)))
		case h.Known < listing.MinKnownColumns:
			t := table{Header: h, Naming: naming}
			skipped = append(skipped, fmt.Sprintf("%s: the sheet is not imported: %v", source.Name, cmp.Or(t.checkColumns(), errors.New("it has only names"))))
		default:
			sources = append(sources, source)
		}
	}
	if len(sources) == 0 {
		return nil, nil, errors.Join(fmt.Errorf("no sheet has a table of files: %s", strings.Join(skipped, "; ")), book.Close())
	}
	for _, text := range skipped {
		if c.Warning != nil {
			c.Warning(text)
		}
	}
	return sources, book, nil
}

func textsOf(row workbook.Row) []string {
	texts := make([]string, len(row.Cells))
	for i, cell := range row.Cells {
		texts[i] = cell.Text
	}
	return texts
}

func unreadableSheet(name string, err error) error {
	return fmt.Errorf("%s: the sheet cannot be read: %w; save it again from a spreadsheet, or as CSV", name, err)
}

// findHeader returns the row at the beginning of a sheet that is most like a header, or nil if the sheet is empty.
func findHeader(ctx context.Context, naming *listing.Naming, name string, sheet *workbook.Sheet) (*listing.Header, error) {
	var search listing.HeaderSearch
	rows, length := 0, 0
	err := sheet.Head(ctx, func(row workbook.Row) bool {
		if rows, length = rows+1, length+row.Bytes; length > listing.HeadLength {
			return false
		}
		h := naming.HeaderOf(textsOf(row), ',')
		h.Line = row.Number
		return !search.Consider(h) && rows < listing.MaxRowsToHeader
	})
	if err != nil {
		return nil, unreadableSheet(name, err)
	}
	return search.Best, nil
}

// readSheet visits the rows of a sheet.
func (o parseOptions) readSheet(ctx context.Context, name string, sheet *workbook.Sheet, visit func(entry) error) error {
	h, err := findHeader(ctx, o.Naming, name, sheet)
	if h == nil || h.Known == 0 {
		return cmp.Or(err, fmt.Errorf("%s: the sheet has no header with a column for the name", name))
	}
	t, err := o.newTable(name, h)
	if err != nil {
		return err
	}

	var failed error
	err = sheet.Rows(ctx, func(row workbook.Row) error {
		texts := textsOf(row)
		t.typed = row.Cells
		e := entry{number: row.Number, length: row.Bytes, read: func() (*item, error) { return t.parseRow(row.Number, texts) }}
		if failed = t.visitRow(e, texts, visit); failed != nil {
			failed = fmt.Errorf("%s: %w", e.formatIn(name), failed)
		}
		return failed
	})
	if failed != nil || err == nil {
		return failed
	}
	return unreadableSheet(name, err)
}

// checkCell refuses a spreadsheet cell that has no valid value. It also refuses a checksum or a file size that may
// have lost digits because the spreadsheet converted it to a number. about is the meaning of the cell's column.
func checkCell(cell workbook.Cell, about listing.Meaning) error {
	switch {
	case cell.Kind == workbook.Invalid:
		return errors.New(cell.Text)
	case (about == listing.Checksum || about == listing.MD5) && cell.Kind == workbook.Number && !isExactChecksum(cell.Text):
		return fmt.Errorf("%s is a number, and a spreadsheet turns checksums such as 166201e2 into numbers: format the column as text, and fill it again", cell.Text)
	case about == listing.Size && cell.Scientific:
		// ParseFloat cannot fail, because only a cell that holds a number is marked as being in scientific
		// notation.
		n, _ := strconv.ParseFloat(cell.Text, 64)
		_, err := units.ParseFileSize(strconv.FormatFloat(n, 'E', -1, 64))
		return err
	}
	return nil
}

// isExactChecksum reports whether a checksum that a spreadsheet has stored as a number still identifies one
// Adler-32. A spreadsheet reads a hexadecimal checksum such as 166201e2 as a number with an exponent, which has at
// most 6 significant digits. So a number with more significant digits is unchanged. The number 1 is accepted too,
// because 00000001 is the checksum of an empty file.
func isExactChecksum(number string) bool {
	isUnchanged := len(number) <= listing.Adler32Digits && len(strings.Trim(number, "0")) > listing.Adler32Digits-len("e0")
	return isUnchanged || strings.TrimLeft(number, "0") == "1"
}
