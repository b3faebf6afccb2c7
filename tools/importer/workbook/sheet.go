package workbook

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxRow bounds the total bytes of the cells of a row. It equals the limit on the length of a line in an
	// imported text file.
	maxRow = 4 << 20
	// maxColumns is the width of a sheet, up to the column XFD.
	maxColumns = 1 << 14
	maxMerges  = 1 << 20
)

// Kind is the type that the file gives to a cell.
type Kind uint8

// The kinds of cells.
const (
	Text Kind = iota
	Number
	Boolean
	Time    // a date, a time of day, or elapsed hours
	Invalid // has no usable value; the text says why
)

// Cell holds the value of a cell as text, regardless of how the sheet displays it: a number has all its digits,
// and a date begins with YYYY-MM-DD. The zero value is an empty cell.
type Cell struct {
	Text string
	Kind Kind
	// Scientific is set for a number whose format has an exponent.
	Scientific bool
}

func invalidCell(format string, args ...any) Cell {
	return Cell{Text: fmt.Sprintf(format, args...), Kind: Invalid}
}

// Row is a row that is not empty.
type Row struct {
	Number int // the row's number in the sheet, counted from 1
	Cells  []Cell
	Bytes  int // the size of the row if it were written as a line of a text table
}

// Sheet is a sheet of a workbook.
type Sheet struct {
	Name   string
	Hidden bool

	book *Book
	part string
}

// Head calls visit for each row until visit returns false. It does not check the rest of the sheet,
// and ignores merged cells.
func (s *Sheet) Head(ctx context.Context, visit func(Row) bool) error {
	enough := errors.New("enough rows")
	err := s.readRows(ctx, nil, func(row Row) error {
		if !visit(row) {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

// Rows calls visit for each row, or for none if the sheet is malformed. A cell that is merged over
// several rows has its value in each. The cells are valid only until visit returns. An error from
// visit is returned unchanged.
func (s *Sheet) Rows(ctx context.Context, visit func(Row) error) error {
	check := &sheetReader{book: s.book, visit: func(Row) error { return nil }}
	// The first pass validates the sheet and collects its merged ranges, which the file lists after the rows.
	if err := check.readPart(ctx, s.part); err != nil {
		return err
	}
	slices.SortFunc(check.found, func(a, b merge) int { return cmp.Compare(a.first, b.first) })
	var failed error
	err := s.readRows(ctx, check.found, func(row Row) error {
		failed = visit(row)
		return failed
	})
	return cmp.Or(failed, err)
}

func (s *Sheet) readRows(ctx context.Context, merges []merge, visit func(Row) error) error {
	return (&sheetReader{book: s.book, pending: merges, open: map[int]openMerge{}, visit: visit}).readPart(ctx, s.part)
}

// merge is a range of merged cells: its first column, and its first and last row.
type merge struct{ column, first, last int32 }

// openMerge holds the value of a cell that is merged over several rows, and the last row that the merged range
// covers.
type openMerge struct {
	Cell
	last int
}

// sheetReader is one pass over a sheet.
type sheetReader struct {
	book  *Book
	visit func(Row) error
	row   Row
	inRow bool
	// column is the column of the current cell, counted from 1.
	column      int
	kind, style string
	text        cellText
	// formula and value are set if the current cell has a formula element or a value element.
	formula, value bool

	found, pending []merge
	// open holds the merged ranges that have started in an earlier or the current row, by column.
	open map[int]openMerge
}

func (r *sheetReader) readPart(ctx context.Context, part string) error {
	err := r.book.walkPart(ctx, part, maxStreamed, visitor{r.startElement, r.addText, r.endElement})
	if err != nil && r.row.Number > 0 {
		return fmt.Errorf("at row %d: %w", r.row.Number, err)
	}
	return err
}

func (r *sheetReader) startElement(parent string, e *xml.StartElement) error {
	switch name := e.Name.Local; {
	case name == "row" && r.inRow:
		return errors.New("the row contains another row")
	case parent == "sheetData" && name == "row":
		given := cmp.Or(attributeOf(e, "r"), strconv.Itoa(r.row.Number+1))
		number, err := strconv.Atoi(given)
		if err != nil || number <= r.row.Number {
			return fmt.Errorf("the next row has the number %.20q", given)
		}
		r.row, r.column, r.inRow = Row{Number: number, Cells: r.row.Cells[:0]}, 0, true
	case name == "c" && (parent != "row" || !r.inRow):
		return errors.New("a cell is outside a row")
	case name == "c":
		given, column := attributeOf(e, "r"), r.column+1
		if given != "" {
			column, _ = parseReference(given)
		}
		if column <= r.column || column > maxColumns {
			return fmt.Errorf("the cell %.20q is out of order, or beyond the last column", given)
		}
		r.column, r.kind, r.style, r.formula, r.value = column, attributeOf(e, "t"), attributeOf(e, "s"), false, false
		r.text = r.text[:0]
	case parent == "c":
		r.formula, r.value = r.formula || name == "f", r.value || name == "v" || name == "is"
	case name == "mergeCell":
		return r.addMerge(attributeOf(e, "ref"))
	}
	return nil
}

func (r *sheetReader) addText(parent, name string, text []byte) error {
	// Skip the value element of an inline string: some programs repeat the text there.
	if name == "v" && r.kind == "inlineStr" {
		return nil
	}
	return r.text.appendElement(parent, name, text)
}

// parseReference reads the name of a cell such as AB12. It returns 0 for a part that is missing or invalid.
func parseReference(name string) (column, row int) {
	digits := strings.TrimLeft(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")
	for _, letter := range name[:len(name)-len(digits)] {
		column = min(26*column+int(letter-'A')+1, maxColumns+1)
	}
	number, _ := strconv.ParseUint(digits, 10, 31)
	return column, int(number)
}

func (r *sheetReader) addMerge(cells string) error {
	from, to, _ := strings.Cut(cells, ":")
	column, first := parseReference(from)
	_, last := parseReference(to)
	switch {
	case column == 0 || first == 0:
		return fmt.Errorf("%.40q is not a range of cells", cells)
	case len(r.found) == maxMerges:
		return fmt.Errorf("the sheet has more than %d merged cells", maxMerges)
	case last > first:
		r.found = append(r.found, merge{int32(column), int32(first), int32(last)})
	}
	return nil
}

func (r *sheetReader) endElement(name string) error {
	switch {
	case name == "c":
		cell, err := r.parseCell(string(r.text))
		if err != nil {
			return err
		}
		return r.putCell(r.column, cell)
	case name == "row" && r.inRow:
		if r.inRow = false; len(r.row.Cells) == 0 {
			return nil
		}
		if err := r.fillMerged(); err != nil {
			return err
		}
		return r.visit(r.row)
	}
	return nil
}

// putCell sets a cell of the current row.
func (r *sheetReader) putCell(column int, cell Cell) error {
	if cell.Text == "" && column > len(r.row.Cells) {
		return nil
	}
	for len(r.row.Cells) < column {
		r.row.Cells, r.row.Bytes = append(r.row.Cells, Cell{}), r.row.Bytes+1
	}
	if r.row.Cells[column-1], r.row.Bytes = cell, r.row.Bytes+len(cell.Text); r.row.Bytes > maxRow {
		return fmt.Errorf("the row is longer than %d bytes", maxRow)
	}
	return nil
}

// fillMerged gives the current row the values of the merged cells that cover it.
func (r *sheetReader) fillMerged() error {
	for column, m := range r.open {
		if m.last < r.row.Number {
			delete(r.open, column)
		} else if err := r.putCell(column, m.Cell); err != nil {
			return err
		}
	}
	for ; len(r.pending) > 0 && int(r.pending[0].first) <= r.row.Number; r.pending = r.pending[1:] {
		if m := r.pending[0]; int(m.first) == r.row.Number && int(m.column) <= len(r.row.Cells) {
			r.open[int(m.column)] = openMerge{r.row.Cells[m.column-1], int(m.last)}
		}
	}
	return nil
}

// isUncomputed reports whether the current cell is a formula whose result was never computed. Libraries that write
// workbooks without evaluating formulas store no value, or 0, in such a cell.
func (r *sheetReader) isUncomputed(stored string) bool {
	return r.formula && (!r.value || stored == "" && r.kind != "str" || stored == "0" && r.kind != "s" && r.book.uncomputed)
}

// parseCell converts the stored text of the current cell according to the cell's type.
func (r *sheetReader) parseCell(stored string) (Cell, error) {
	switch {
	case r.isUncomputed(stored):
		return invalidCell("the formula has no result yet: open the workbook in a spreadsheet, and save it"), nil
	case stored == "":
		return Cell{}, nil
	}
	switch r.kind {
	case "", "n":
		return r.book.numberCell(strings.TrimSpace(stored), r.style)
	case "s":
		text, err := r.book.texts.lookUpText(stored)
		return Cell{Text: unescapeText(text)}, err
	case "inlineStr", "str":
		return Cell{Text: unescapeText(stored)}, nil
	case "b":
		return Cell{Text: strings.ToUpper(strconv.FormatBool(isTrue(strings.TrimSpace(stored)))), Kind: Boolean}, nil
	case "d":
		return isoCell(stored), nil
	case "e":
		return invalidCell("%.40q is an error of a spreadsheet: correct the formula, or empty the cell", stored), nil
	}
	return Cell{}, fmt.Errorf("a cell has the unknown type %.20q", r.kind)
}
