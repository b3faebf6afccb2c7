package importer

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/tools/importer/workbook"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// Ignored names the columns of a table that the importer does not recognize.
type Ignored struct {
	Source  string
	Line    int // line number of the header
	Columns []string
}

// table reads rows under a header line, whose titles say what the columns mean.
type table struct {
	*listing.Header
	parseOptions
	// keysError describes the keys that are repeated or invalid, and invalid lists the columns of the latter.
	keysError error
	invalid   []int
	// noSize is the error for new files if the table has no column for the size.
	noSize error
	// typed holds the cells of the current row with their spreadsheet types, such as text or number. It is nil
	// unless the table is a sheet of a workbook.
	typed []workbook.Cell
}

// newTableReader returns the reader for a text with a header.
func (o parseOptions) newTableReader(h *listing.Header) listReader {
	return func(name string, from io.Reader, visit func(entry) error) error {
		t, err := o.newTable(name, h)
		if err != nil {
			return err
		}

		return h.EachRow(name, from, func(row *listing.TableRow) error {
			if row.Line > h.Line && errors.Is(row.Fault, listing.ErrUnclosed) {
				return row.Fault // the following lines may be a part of this row
			}
			return t.visitRow(entry{number: row.Line, length: len(row.Text), read: func() (*item, error) { return t.parseTextRow(row) }}, row.Cells, visit)
		})
	}
}

// visitRow calls visit for a row of a text or a sheet. Another header ends the import, because the following cells
// would be stored under the wrong titles.
func (t *table) visitRow(e entry, cells []string, visit func(entry) error) error {
	switch {
	case e.number < t.Line, t.IsEmpty(cells):
		return nil
	case t.IsOtherHeader(e.number, cells):
		return fmt.Errorf("the row looks like another header, with the titles %s, so the import stops here: "+
			"put each table into a file or sheet of its own", listing.ListTitles(cells))
	}
	return visit(e)
}

// parseTextRow checks the shape of a row, and parses it.
func (t *table) parseTextRow(row *listing.TableRow) (*item, error) {
	last, uneven := len(row.Cells)-1, t.CheckWidth(row.Cells)
	switch {
	case row.Fault != nil:
		return nil, row.Fault
	case uneven != nil && last >= len(t.Titles) && listing.CellAt(row.Cells, last) != "":
		return nil, uneven
	case uneven != nil && t.MayBeCut(row) && !t.Columns[last].Meaning.IsChecksum():
		return nil, fmt.Errorf("the input ends in the column %s, so it may be cut off: if the row is complete, end it with a line break", t.Titles[last])
	}

	i, err := t.parseRow(row.Line, row.Cells)
	if err != nil {
		return nil, cmp.Or(uneven, err)
	}

	if uneven != nil {
		i.doubts = append(i.doubts, uneven.Error())
	} else if !t.IsDump && t.MayBeCut(row) {
		t.warn(row.Line, fmt.Sprintf("the input ends without a line break: check that its last cell, in the column %s, is not cut off", t.Titles[last]))
	}
	return i, nil
}

// parseRow parses the cells of the row in a line.
func (t *table) parseRow(line int, cells []string) (*item, error) {
	if t.losesCell(cells) {
		return nil, t.keysError
	}
	calledSHA256, err := t.CheckAlgorithms(cells)
	if err != nil {
		return nil, err
	}
	i, err := t.parseCells(cells, false)
	if err != nil {
		return nil, err
	}

	i.calledSHA256, i.unsized = calledSHA256, cmp.Or(t.noSize, i.unsized)
	if n := t.FindURL(); n >= 0 {
		i.url, i.urlIsMeta = listing.CellAt(cells, n), t.Columns[n].Key != ""
	}
	if n := t.Find(listing.SHA256); n >= 0 {
		if err := i.setSHA256(listing.CellAt(cells, n), t.Columns[n].Key != ""); err != nil {
			return nil, err
		}
	}
	if !t.IsDump {
		t.WarnOfCells(cells, func(text string) { t.warn(line, text) })
	}

	if t.hasSpacedName(cells) {
		// Spaces around the file's name or path may be part of it, so parse the row a second time with them. If the
		// columns then contradict each other, the spaces were only padding, and the second result stays nil.
		i.spaced, _ = t.parseCells(cells, true)
	}
	return i, nil
}

// parseCells reads the cells of a row. With spaced, names and paths keep the spaces at their ends.
func (t *table) parseCells(cells []string, spaced bool) (*item, error) {
	l := &line{dumped: t.IsDump}
	for i, cell := range cells {
		if trimmed := strings.TrimSpace(cell); !spaced || trimmed == "" {
			cell = trimmed
		}
		switch {
		case cell == "":
			continue
		case i >= len(t.Columns):
			return nil, fmt.Errorf("column %d has a value, but no title: give it one, or empty the cell", i+1)
		case !t.IsStored(i):
			continue
		case !utf8.ValidString(cell):
			return nil, fmt.Errorf("column %s: %q is not in UTF-8: save the table in that encoding", t.Titles[i], cell)
		}
		if err := t.setCell(l, i, cell); err != nil {
			return nil, fmt.Errorf("column %s: %w", t.Titles[i], err)
		}
	}
	if err := l.checkTotals(); err != nil {
		return nil, err
	}
	return t.buildItem(l)
}

// checkTotals refuses a spreadsheet's row of totals. Such a row has only a label and a size, so the importer would
// otherwise take it for a file with the default scope and RSE (--scope, --rse).
func (l *line) checkTotals() error {
	label := l.Name + l.Path
	if l.Bytes == "" || l.Scope != "" || l.DID != "" || l.RSE != "" || l.Adler32 != "" || l.MD5 != "" || l.sha256 != "" || !listing.IsTotalsLabel(label) {
		return nil
	}
	return fmt.Errorf("%q looks like a row of totals: delete the row, or write ./%[1]s if it is a file", label)
}

// setCell parses one cell, and stores its value in l.
func (t *table) setCell(l *line, column int, cell string) error {
	if t.typed != nil {
		if err := checkCell(t.typed[column], t.Columns[column].Meaning); err != nil {
			return err
		}
	}
	if key := t.Columns[column].Key; key != "" {
		value, err := parseMetaCell(key, cell, t.Separator == ';')
		if t.typed != nil && t.typed[column].Kind == workbook.Text && !isTimeKey(key) && !failedFormula.MatchString(cell) {
			value, err = cell, nil
		}
		if err != nil {
			return err
		}
		l.setMeta(key, value)
	}
	if meaning := t.Columns[column].Meaning; column == t.Names || (meaning != listing.File && meaning != listing.URL) {
		return l.set(meaning, cell)
	}
	return nil
}
