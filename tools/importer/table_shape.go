package importer

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// cellClass is a set of rough types of cells. It serves to tell a header from a row, and a table from a list of paths.
type cellClass uint8

const (
	emptyCell  cellClass = 1 << iota // also a placeholder such as NA
	numberCell                       // also a date or a time
	fileCell                         // ends in the extension of a file name
	wordCell
)

var extension = regexp.MustCompile(`^\.[0-9]?[A-Za-z][A-Za-z0-9]{0,7}$`)

func classOf(cell string) cellClass {
	switch cell = strings.TrimSpace(cell); {
	case listing.IsUnknown(cell):
		return emptyCell
	case strings.Trim(cell, "0123456789.,:+-<>eE ") == "" && strings.ContainsAny(cell, "0123456789"):
		return numberCell
	case extension.MatchString(path.Ext(cell)):
		return fileCell
	}
	return wordCell
}

func countCells(cells []string, classes cellClass) (count int) {
	for _, cell := range cells {
		if classOf(cell)&classes != 0 {
			count++
		}
	}
	return count
}

// cellAt returns a cell without its padding, or "" if the row has no such column.
func cellAt(cells []string, column int) string {
	if column < 0 || column >= len(cells) {
		return ""
	}
	return strings.TrimSpace(cells[column])
}

// repeatsHeader reports whether a row has the header's titles, as where two files were joined.
func (t *table) repeatsHeader(cells []string) bool {
	for n := range max(len(cells), len(t.titles)) {
		if !strings.EqualFold(strings.TrimPrefix(cellAt(cells, n), "\ufeff"), cellAt(t.titles, n)) {
			return false
		}
	}
	return true
}

// findTitle returns the column that has a cell's text as its title, or -1.
func (t *table) findTitle(cell string) int {
	cell = strings.TrimSpace(cell)
	return slices.IndexFunc(t.titles, func(title string) bool { return title != "" && strings.EqualFold(title, cell) })
}

// isTitle reports whether a cell is a title of this table, or one that the import knows.
func (t *table) isTitle(cell string) bool {
	_, known := columnOf(cell)
	return known || t.findTitle(cell) >= 0
}

// countMovedTitles counts the cells of a row that have the title of another column.
func (t *table) countMovedTitles(cells []string) (moved int) {
	for n, cell := range cells {
		if t.findTitle(cell) >= 0 && !strings.EqualFold(cellAt(cells, n), cellAt(t.titles, n)) {
			moved++
		}
	}
	return moved
}

// isHeader reports whether a row is the header of another table. Values can equal titles, so a title must stand
// in the place of the name or the size.
func (t *table) isHeader(line int, cells []string) bool {
	name, size := cellAt(cells, t.nameColumn()), cellAt(cells, t.findColumn(columnSize))
	if t.dumped || strings.IndexFunc(size, unicode.IsDigit) == 0 || countCells(cells, ^emptyCell) < minKnownColumns {
		return false
	}
	if line == t.line+1 && size != "" && t.countMovedTitles(cells) == 0 {
		return false // the units or types of the columns; the row is refused for its size
	}
	if meaning, _ := columnOf(name); meaning.kind == columnName || t.findTitle(name) == t.nameColumn() {
		return true
	}
	first := slices.IndexFunc(cells, t.isTitle)
	return (t.isTitle(name) || t.isTitle(size) && t.countMovedTitles(cells) > 0) && slices.ContainsFunc(cells[first+1:], t.isTitle)
}

// visitRow calls visit for a row of a text or a sheet. Another header ends the import, because the following cells
// would be stored under the wrong titles.
func (t *table) visitRow(name string, e entry, cells []string, visit func(entry) error) error {
	if t.isHeader(e.number, cells) {
		return fmt.Errorf("%s: the row looks like another header, with the titles %s, so the import stops here: "+
			"put each table into a file or sheet of its own", e.formatIn(name), listTitles(cells))
	}
	if err := visit(e); err != nil {
		return fmt.Errorf("%s: %w", e.formatIn(name), err)
	}
	return nil
}

// warnOfCells warns of values that have no title, or that may be titles themselves. Untitled columns before the
// first title are an index, as pandas and R write it.
func (t *table) warnOfCells(line int, cells []string) {
	if cellAt(cells, t.findColumn(columnSize)) == "" && t.countMovedTitles(cells) > 1 {
		t.warn(line, "rows have titles as their values: check that none is the header of another table")
	}
	isIndex := true
	for n, title := range t.titles {
		isIndex = isIndex && title == ""
		if title == "" && !isIndex && t.renamed[n] == nil && cellAt(cells, n) != "" {
			t.warn(line, fmt.Sprintf("column %d has no title, and is not imported: give it one with %s", n+1, columnFlag(numberedTitle("", n), "TITLE")))
		}
	}
}

// mayBeCut reports whether the input ends in a cell that would still be valid without its last characters, and
// would then register a wrong file.
func (t *table) mayBeCut(r *textRow) bool {
	last := len(r.cells) - 1
	cell := cellAt(r.cells, last)
	if !r.isOpen() || last >= len(t.columns) || cell == "" {
		return false
	}
	switch t.columns[last].kind {
	case columnName, columnPath, columnPFN, columnSize:
		return true
	case columnChecksum:
		return listing.IsHexadecimal(cell) && len(cell) < listing.Adler32Digits
	}
	return false
}

// checkWidth returns an error if a row has another number of cells than the header, and must not be imported.
func (t *table) checkWidth(r *textRow) error {
	switch {
	case t.dumped, len(r.cells) == len(t.titles):
		return nil
	case len(r.cells) < t.width && t.mayBeCut(r) && t.columns[len(r.cells)-1].kind != columnChecksum:
		return fmt.Errorf("the input ends in the column %s, so it may be cut off: if the row is complete, end it with a line break", t.titles[len(r.cells)-1])
	case len(r.cells) > len(t.titles) && (t.strict || cellAt(r.cells, len(r.cells)-1) != ""):
		return t.tooManyCells(len(r.cells))
	case t.strict:
		return fmt.Errorf("the row has %d columns and the header %d: write all separators of the row", len(r.cells), len(t.titles))
	}
	return nil
}

func (t *table) tooManyCells(count int) error {
	return fmt.Errorf("the row has %d columns and the header %d: put a text with the separator %q into quotation marks, or remove the extra separator",
		count, len(t.columns), t.separator)
}

// warnOfShape warns of an accepted row that could also be a damaged one.
func (t *table) warnOfShape(r *textRow) {
	switch {
	case len(r.cells) > len(t.titles):
		t.warn(r.line, "rows have more separators than the header: check that no cell contains one; --strict refuses such rows")
	case len(r.cells) < len(t.titles):
		t.warn(r.line, fmt.Sprintf("rows have %d of the header's %d columns: check that they lack only empty cells at their end; --strict refuses such rows", len(r.cells), len(t.titles)))
	case t.mayBeCut(r):
		t.warn(r.line, fmt.Sprintf("the input ends without a line break: check that its last cell, in the column %s, is not cut off", t.titles[len(r.cells)-1]))
	}
	for n, cell := range r.cells {
		// Two stray quotation marks in one column enclose the end of a row, and the beginning of a later one.
		last, separator := strings.LastIndexByte(cell, '\n'), string(t.separator)
		if last >= 0 && strings.Count(cell, separator) >= t.width-1 && strings.Count(cell[last:], separator) == n {
			t.warn(r.line, fmt.Sprintf("a text in the column %s seems to contain another row: check its quotation marks", cellAt(t.titles, n)))
		}
	}
}
