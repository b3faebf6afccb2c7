package importer

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/internal/files/listing"
)

// cellClass is a set of rough types of cells. It serves only to notice cells in the wrong column.
type cellClass uint8

const (
	emptyCell  cellClass = 1 << iota // also a placeholder such as NA
	numberCell                       // also a date or a time
	fileCell                         // ends in the extension of a file name
	wordCell
)

// numberWithLetter matches a label such as 4b, which fits among numbers and among words.
var numberWithLetter = regexp.MustCompile(`^[0-9]+\pL$`)

var extension = regexp.MustCompile(`^\.[0-9]?[A-Za-z][A-Za-z0-9]{0,7}$`)

func classOf(cell string) cellClass {
	switch cell = strings.TrimSpace(cell); {
	case listing.IsUnknown(cell):
		return emptyCell
	case strings.Trim(cell, "0123456789.,:+-<>eE ") == "" && strings.ContainsAny(cell, "0123456789"):
		return numberCell
	case numberWithLetter.MatchString(cell):
		return numberCell | wordCell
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

// isHeader reports whether a row is the header of another table. Values can equal titles, so a header must also
// have a title for the name, or words where numbers belong. afterGap is set if an empty row precedes the row.
func (t *table) isHeader(cells []string, afterGap bool) bool {
	name, size := cellAt(cells, t.nameColumn()), cellAt(cells, t.findColumn(columnSize))
	if t.dumped || strings.IndexFunc(size, unicode.IsDigit) == 0 || countCells(cells, ^emptyCell) < minKnownColumns ||
		classOf(name) == fileCell && !slices.Contains(t.titles, name) {
		return false
	}
	other := t.tableOf(cells, t.separator)
	shared, misplaced := 0, false
	for n, title := range other.titles {
		if own := slices.Index(t.titles, title); own >= 0 && classOf(title) > numberCell {
			shared, misplaced = shared+1, misplaced || t.isNameColumn(own) || t.classes[n]&numberCell != 0
		}
	}
	hasValues := countCells(cells[:other.width], emptyCell|numberCell) > countCells(t.titles, emptyCell|numberCell)
	if other.findColumn(columnName) == t.nameColumn() || name == t.titles[t.nameColumn()] || shared > 1 && misplaced && !hasValues {
		return true
	}
	hasTitle := shared > 0 || max(other.nameColumn(), other.findColumn(columnSize)) >= 0
	return isWordy(cells, name, size) && (hasTitle || afterGap && other.width >= min(t.width, 3))
}

// isUnits reports whether a row, directly below the header, gives the units or types of the columns. Such a row is
// refused for its size, and the header stays valid.
func (t *table) isUnits(line int, cells []string) bool {
	return line == t.line+1 && classOf(cellAt(cells, t.findColumn(columnSize))) == wordCell &&
		!slices.ContainsFunc(cells, func(cell string) bool { return cell != "" && slices.Contains(t.titles, cell) })
}

// isWordy reports whether a row has only words, also as its name and size.
func isWordy(cells []string, name, size string) bool {
	return name != "" && classOf(size) == wordCell && countCells(cells, numberCell|fileCell) == 0
}

// visitRow calls visit for a row of a text or a sheet. Another header ends the import, because the following cells
// would be stored under the wrong titles.
func (t *table) visitRow(name string, e entry, cells []string, afterGap bool, visit func(entry) error) error {
	if !t.isUnits(e.number, cells) && t.isHeader(cells, afterGap) {
		return fmt.Errorf("%s: the row looks like another header, with the titles %s, so the import stops here: "+
			"put each table into a file or sheet of its own", e.formatIn(name), listTitles(cells))
	}
	if t.losesCell(cells) {
		return fmt.Errorf("%s: %w", e.formatIn(name), t.keysError)
	}
	if err := visit(e); err != nil {
		return fmt.Errorf("%s: %w", e.formatIn(name), err)
	}
	return nil
}

// warnOfCells warns of values that have no title, or may be under a wrong one. A row that was shifted in a
// spreadsheet has an empty cell, but so have many valid rows.
func (t *table) warnOfCells(line int, cells []string) {
	if t.keysError != nil {
		t.warn(line, t.keysError.Error())
	}
	if !t.isFull(cells) {
		if odd := t.findOddCell(cells, t.width); odd >= 0 {
			t.warn(line, fmt.Sprintf("a cell in the column %s is unlike the others: check that its row is not shifted", t.titles[odd]))
		}
	}
	for n, title := range t.titles {
		if title == "" && t.renamed[n] == nil && cellAt(cells, n) != "" {
			t.warn(line, fmt.Sprintf("column %d has no title, and is not imported: give it one with %s", n+1, columnFlag(numberedTitle("", n), "TITLE")))
		}
	}
}

// isFull reports whether a row has a value under each title, and no further cell.
func (t *table) isFull(cells []string) bool {
	return len(cells) >= t.width && len(cells) <= len(t.titles) && !slices.Contains(cells[:t.width], "")
}

// learnRow notes what one of the first rows has in each column. A row that is not full may be damaged, so the
// class of its cell counts only if another row agrees.
func (t *table) learnRow(cells []string) {
	if t.isEmpty(cells) {
		return
	}
	full, surplus := t.isFull(cells), cells[min(len(cells), len(t.titles)):]
	t.ragged, t.overflows = t.ragged || len(cells) < t.width, t.overflows || slices.ContainsFunc(surplus, hasText)
	t.mostCells = min(cmp.Or(t.mostCells, math.MaxInt), len(t.titles)+len(surplus))
	for n := range min(len(cells), t.width) {
		class := classOf(cells[n])
		if full || class&(t.seen[n]|emptyCell) != 0 {
			t.classes[n] |= class
		}
		t.seen[n] |= class
	}
}

// fitsFrom reports whether cells are like those of the first rows, if the first is in the given column.
func (t *table) fitsFrom(column int, cells ...string) bool {
	for n, cell := range cells {
		if seen := t.classes[column+n]; seen > emptyCell && classOf(cell)&(seen|emptyCell) == 0 {
			return false
		}
	}
	return true
}

// findOddCell returns the first cell that is unlike the others of its column, or -1. It skips the columns that have
// checks of their own, and ends with the column last.
func (t *table) findOddCell(cells []string, last int) int {
	for n, cell := range cells[:min(len(cells), t.width, last+1)] {
		if t.columns[n].kind == "" && !t.fitsFrom(n, cell) {
			return n
		}
	}
	return -1
}

// innerComma matches a comma before thousands, or in a phrase.
var innerComma = regexp.MustCompile(`(?m)(^|,)[0-9]{1,3},[0-9]{3}[,.]|\pL, \pL`)

// isShifted reports whether a long row probably has a separator inside a cell, and not just a stray one at its end.
func (t *table) isShifted(r *textRow) bool {
	last := t.width - 1
	mayBeEmpty := last > 0 && (t.ragged || t.classes[last]&emptyCell != 0)
	return t.findOddCell(r.cells, t.storedWidth) >= 0 || t.separator == ',' && !t.padded && innerComma.Match(r.text) ||
		mayBeEmpty && t.isStored(last-1) && hasText(r.cells[last]) && t.fitsFrom(last-1, r.cells[last])
}

// checkWidth returns an error if a row has more or fewer cells than the header, and probably not just empty ones
// at its end.
func (t *table) checkWidth(r *textRow) error {
	missing := t.width - len(r.cells)
	switch {
	case t.dumped:
		return nil
	case len(r.cells) > len(t.titles) && t.overflows, len(r.cells) > cmp.Or(t.mostCells, math.MaxInt) && t.isShifted(r):
		return t.tooManyCells(len(r.cells))
	case missing <= 0:
		return nil
	case r.isOpen() && !t.ragged && r.cells[len(r.cells)-1] != "" && t.columns[len(r.cells)-1].set != nil: // another import can correct only metadata
		return fmt.Errorf("the input ends in the column %s, so it may be cut off: if the row is complete, end it with a line break", t.titles[len(r.cells)-1])
	}
	odd := t.findOddCell(r.cells, t.storedWidth)
	for to := odd + 1; odd >= 0 && to <= odd+missing; to++ {
		if t.classes[to] > emptyCell && t.fitsFrom(to, r.cells[odd:]...) {
			return fmt.Errorf("the row has %d columns and the header %d, and %q fits the column %s better than %s: write all separators of the row",
				len(r.cells), t.width, r.cells[odd], t.titles[to], t.titles[odd])
		}
	}
	return nil
}

func (t *table) tooManyCells(count int) error {
	return fmt.Errorf("the row has %d columns and the header %d: put a text with the separator %q into quotation marks, or remove the extra separator",
		count, len(t.columns), t.separator)
}

// isFragment reports whether a row is no valid row by itself.
func (t *table) isFragment(r *textRow) bool {
	_, err := t.parseCells(r.cells, false)
	size := t.findColumn(columnSize)
	return err != nil || size >= 0 && cellAt(r.cells, size) == "" ||
		classOf(r.cells[0]) == numberCell && !t.fitsFrom(0, r.cells[0]) || !r.isOpen() && t.checkWidth(r) != nil
}

// checkNotSplit returns an error if two adjacent rows are probably one row with a line break in a cell. A row of
// one cell is the label of a section, unless it continues a size.
func (t *table) checkNotSplit(first, second *textRow) error {
	broken, shortest := len(first.cells)-1, min(len(first.cells), len(second.cells))
	if shortest == 0 || broken+len(second.cells) != t.width {
		return nil
	}
	joined := append([]string{first.cells[broken] + second.cells[0]}, second.cells[1:]...)
	isSize := t.columns[broken].kind == columnSize
	switch {
	case isSize && strings.Trim(joined[0], "0123456789") != "", !isSize && shortest == 1, classOf(first.cells[broken]) == fileCell:
		return nil
	case !t.fitsFrom(broken, joined...), !t.isFragment(first) && !t.isFragment(second):
		return nil
	}
	return fmt.Errorf("the lines %d and %d may be one row with a line break in the column %s: put such a text into quotation marks, or complete or delete the short row",
		first.line, second.line, t.titles[broken])
}

// warnOfShape warns of an accepted row that could also be a damaged one.
func (t *table) warnOfShape(r *textRow) {
	last := len(r.cells) - 1
	switch {
	case len(r.cells) > len(t.titles):
		t.warn(r.line, "rows have more separators than the header: check that no cell contains one")
	case t.isStored(last) && r.isOpen():
		t.warn(r.line, fmt.Sprintf("the input ends without a line break: check that its last cell, in the column %s, is not cut off", t.titles[last]))
	case len(r.cells) < t.width && last > 0:
		t.warn(r.line, fmt.Sprintf("rows end before the column %s: check that they lack only empty cells at their end", t.titles[last+1]))
	}
	for n, cell := range r.cells {
		if strings.Contains(cell, "\n") && strings.Count(cell, string(t.separator)) >= t.width-1 {
			t.warn(r.line, fmt.Sprintf("a text in the column %s seems to contain another row: check its quotation marks", cellAt(t.titles, n)))
		}
	}
}
