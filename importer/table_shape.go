package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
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
	emptyCell  cellClass = 1 << iota
	numberCell           // also a date or a time
	fileCell             // ends in the extension of a file name
	wordCell
)

var extension = regexp.MustCompile(`^\.[0-9]?[A-Za-z][A-Za-z0-9]{0,7}$`)

func classOf(cell string) cellClass {
	switch cell = strings.TrimSpace(cell); {
	case cell == "":
		return emptyCell
	case strings.Trim(cell, "0123456789.,:+-eE ") == "" && strings.ContainsAny(cell, "0123456789"):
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

// isTitle reports whether a cell is a title of this table, or one that the importer knows.
func (t *table) isTitle(cell string) bool {
	_, known := columnOf(cell)
	return known || classOf(cell)&(wordCell|fileCell) != 0 && slices.Contains(t.titles, strings.TrimSpace(cell))
}

func (t *table) isNameTitle(cell string) bool {
	c, _ := columnOf(cell)
	return c.kind == columnName || t.isTitle(cell) && strings.TrimSpace(cell) == t.titles[t.nameColumn()]
}

// isHeader reports whether a row is the header of another table. Values can equal titles, so a header must also
// have a title for the name, or words where numbers belong. afterGap is set if an empty row precedes the row.
func (t *table) isHeader(cells []string, afterGap bool) bool {
	name, size := cellAt(cells, t.nameColumn()), cellAt(cells, t.findColumn(columnSize))
	if t.dumped || strings.IndexFunc(size, unicode.IsDigit) == 0 || classOf(name) == fileCell && !t.isTitle(name) {
		return false
	}
	titles, belowNumber := 0, false
	for n, cell := range cells {
		if t.isTitle(cell) {
			titles, belowNumber = titles+1, belowNumber || classOf(cellAt(t.above, n)) == numberCell
		}
	}
	if t.isNameTitle(name) || titles > 1 && (belowNumber || slices.ContainsFunc(cells, t.isNameTitle)) {
		return true
	}
	return name != "" && !listing.IsUnknown(size) && countCells(cells, numberCell|fileCell) == 0 && (titles > 0 || afterGap)
}

// visitRow calls visit for a row of a text or a sheet. Another header ends the import, because the following cells
// would be stored under the wrong titles.
func (t *table) visitRow(name string, e entry, cells []string, afterGap bool, visit func(entry) error) error {
	if t.isHeader(cells, afterGap) {
		return fmt.Errorf("%s: the row looks like another header, with the titles %s, so the import stops here: "+
			"put each table into a file or sheet of its own", e.formatIn(name), listTitles(cells))
	}
	t.above = cells
	if err := visit(e); err != nil {
		return fmt.Errorf("%s: %w", e.formatIn(name), err)
	}
	return nil
}

// warnOfUntitled warns of the values in a row whose column has no title.
func (t *table) warnOfUntitled(line int, cells []string) {
	for n, title := range t.titles {
		if title == "" && !t.dumped && t.renamed[n] == nil && cellAt(cells, n) != "" {
			t.warn(line, fmt.Sprintf("column %d has no title, and is not imported: give it one with %s", n+1, columnFlag(numberedTitle("", n), "TITLE")))
		}
	}
}

// learnShape notes what the rows at the beginning of a text have in each column. A short or long row may be
// damaged, so the class of its cell counts only if another such row agrees.
func (t *table) learnShape(head []byte) {
	t.classes, t.mostCells = make([]cellClass, t.width), math.MaxInt
	seen := make([]cellClass, t.width)
	rows := t.newCSVReader(bytes.NewReader(head[:bytes.LastIndexByte(head, '\n')+1]))
	for cells, err := rows.Read(); !errors.Is(err, io.EOF); cells, err = rows.Read() {
		if err != nil || t.isEmpty(cells) {
			continue
		}
		short, surplus := len(cells) < t.width, cells[min(len(cells), len(t.titles)):]
		t.ragged, t.overflows = t.ragged || short, t.overflows || slices.ContainsFunc(surplus, hasText)
		t.mostCells = min(t.mostCells, len(t.titles)+len(surplus))
		for n := range min(len(cells), t.width) {
			class := classOf(cells[n])
			if !short && len(surplus) == 0 || seen[n]&class != 0 {
				t.classes[n] |= class
			}
			seen[n] |= class
		}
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
// checks of their own, and ends with the neighbour of the last stored one.
func (t *table) findOddCell(cells []string) int {
	for n, cell := range cells[:min(len(cells), t.width, t.storedWidth+1)] {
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
	return t.findOddCell(r.cells) >= 0 || t.separator == ',' && !t.padded && innerComma.Match(r.text) ||
		mayBeEmpty && t.isStored(last-1) && hasText(r.cells[last]) && t.fitsFrom(last-1, r.cells[last])
}

// checkWidth returns an error if a row has more or fewer cells than the header, and probably not just empty ones
// at its end.
func (t *table) checkWidth(r *textRow) error {
	missing := t.width - len(r.cells)
	switch {
	case t.dumped:
		return nil
	case len(r.cells) > len(t.titles) && t.overflows, len(r.cells) > t.mostCells && t.isShifted(r):
		return t.tooManyCells(len(r.cells))
	case missing <= 0:
		return nil
	case !r.isEnded() && !t.ragged && len(r.cells) <= t.storedWidth:
		return fmt.Errorf("the input ends in the column %s, so it may be cut off: if the row is complete, end it with a line break", t.titles[len(r.cells)-1])
	}
	odd := t.findOddCell(r.cells)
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

// isFragment reports whether a row is short, and is no valid row by itself.
func (t *table) isFragment(r *textRow) bool {
	if len(r.cells) >= t.width || strings.HasPrefix(r.cells[0], "#") {
		return false
	}
	_, err := t.parseCells(r.cells, false)
	return err != nil || len(r.cells) <= t.findColumn(columnSize) || r.isEnded() && t.checkWidth(r) != nil
}

// checkNotSplit returns an error if two adjacent rows are probably one row with a line break in a cell.
func (t *table) checkNotSplit(first, second *textRow) error {
	broken := len(first.cells) - 1
	if broken < 0 || len(second.cells) == 0 || broken+len(second.cells) > t.width {
		return nil
	}
	if broken == t.width-1 && (!t.isStored(broken) || !second.isEnded()) {
		return nil // the first row is whole, and the second is a note or the rest of a file that was cut off
	}
	joined := append([]string{first.cells[broken] + second.cells[0]}, second.cells[1:]...)
	if classOf(first.cells[broken]) == fileCell || !t.fitsFrom(broken, joined...) || !t.isFragment(first) && !t.isFragment(second) {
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
	case t.isStored(last) && !strings.ContainsRune("\n\r\"", rune(r.text[len(r.text)-1])):
		t.warn(r.line, fmt.Sprintf("the input ends without a line break: check that its last cell, in the column %s, is not cut off", t.titles[last]))
	case len(r.cells) < t.width:
		t.warn(r.line, fmt.Sprintf("rows end before the column %s: check that they lack only empty cells at their end", t.titles[last+1]))
	}
	for n, cell := range r.cells {
		if strings.Contains(cell, "\n") && strings.Count(cell, string(t.separator)) >= t.width-1 {
			t.warn(r.line, fmt.Sprintf("a text in the column %s seems to contain another row: check its quotation marks", cellAt(t.titles, n)))
		}
	}
}
