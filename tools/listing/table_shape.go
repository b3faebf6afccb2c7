package listing

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// CellAt returns a cell without its padding, or "" if the row has no such column.
func CellAt(cells []string, column int) string {
	if column < 0 || column >= len(cells) {
		return ""
	}
	return strings.TrimSpace(cells[column])
}

// IsEmpty reports whether a row holds no data: it is blank, a border line, or a copy of the header, as where two files
// were joined.
func (h *Header) IsEmpty(cells []string) bool {
	for n := range max(len(cells), len(h.Titles)) {
		if !strings.EqualFold(strings.TrimPrefix(CellAt(cells, n), "\ufeff"), CellAt(h.Titles, n)) {
			return isDecoration(cells, h.Separator)
		}
	}
	return true
}

// findTitle returns the column that has a cell's text as its title, or -1.
func (h *Header) findTitle(cell string) int {
	cell = strings.TrimSpace(strings.TrimPrefix(cell, "\ufeff"))
	return slices.IndexFunc(h.Titles, func(title string) bool { return title != "" && strings.EqualFold(title, cell) })
}

// isTitle reports whether a cell is a title of this table, or a known one.
func (h *Header) isTitle(cell string) bool {
	return MeaningOf(cell).isStored() || h.findTitle(cell) >= 0
}

// countMovedTitles counts the cells of a row that have the title of another column.
func (h *Header) countMovedTitles(cells []string) (moved int) {
	for n, cell := range cells {
		if h.findTitle(cell) >= 0 && !strings.EqualFold(CellAt(cells, n), CellAt(h.Titles, n)) {
			moved++
		}
	}
	return moved
}

// IsOtherHeader reports whether a row is the header of another table. Values can equal titles, so a title must stand
// in the place of the name or the size.
func (h *Header) IsOtherHeader(line int, cells []string) bool {
	name, size := CellAt(cells, h.Names), CellAt(cells, h.Find(Size))
	if h.IsDump || strings.IndexFunc(size, unicode.IsDigit) == 0 || countCells(cells, ^emptyCell) < MinKnownColumns {
		return false
	}
	if line == h.Line+1 && size != "" && h.countMovedTitles(cells) == 0 {
		return false // the units or types of the columns; the row is refused for its size
	}
	if meaning := MeaningOf(name); meaning == Name || meaning == DID || h.findTitle(name) == h.Names {
		return true
	}

	isInPlace := h.isTitle(name) || (h.isTitle(size) && h.countMovedTitles(cells) > 0)
	return isInPlace && slices.ContainsFunc(cells[slices.IndexFunc(cells, h.isTitle)+1:], h.isTitle)
}

// WarnOfCells warns of values that have no title, or that may be titles themselves. Untitled columns before the first
// title are an index, as pandas and R write it.
func (h *Header) WarnOfCells(cells []string, warn func(text string)) {
	if CellAt(cells, h.Find(Size)) == "" && h.countMovedTitles(cells) > 1 {
		warn("rows have titles as their values: check that none is the header of another table")
	}

	isIndex := true
	for n, title := range h.Titles {
		isIndex = isIndex && title == ""
		if title == "" && !isIndex && h.Columns[n].Renamed == nil && CellAt(cells, n) != "" {
			warn(fmt.Sprintf("column %d has no title, and is left out: give it one with %s", n+1, ColumnFlag(NumberedTitle("", n), "TITLE")))
		}
	}
}

// CheckWidth returns an error if a row has another number of cells than the header. Its cells may then be in the
// wrong columns.
func (h *Header) CheckWidth(cells []string) error {
	switch {
	case h.IsDump:
	case len(cells) > len(h.Titles):
		return fmt.Errorf("the row has %d columns and the header %d: put a text with the separator %q into quotation marks, or remove the extra separator",
			len(cells), len(h.Titles), h.Separator)
	case len(cells) < h.Width:
		return fmt.Errorf("the row has %d columns and the header %d: write all separators of the row", len(cells), h.Width)
	}
	return nil
}

// MayBeCut reports whether the input ends in a cell that would still be valid without its last characters, and would
// then describe a wrong file.
func (h *Header) MayBeCut(row *TableRow) bool {
	last := len(row.Cells) - 1
	cell := CellAt(row.Cells, last)
	if strings.ContainsAny(row.Text[len(row.Text)-1:], "\n\r\"") || last >= len(h.Columns) || cell == "" {
		return false
	}

	meaning := h.Columns[last].Meaning
	if meaning == Checksum || meaning == MD5 {
		return hexadecimal.MatchString(cell) && len(cell) < Adler32Digits
	}
	return last == h.Names || slices.Contains([]Meaning{Name, DID, Path, PFN, Size}, meaning)
}

// describesFile reports whether a row has a size or the digits of a checksum where they belong.
func (h *Header) describesFile(cells []string) bool {
	for n, c := range h.Columns {
		if c.Meaning == Size {
			if _, err := units.ParseFileSize(CellAt(cells, n)); err == nil {
				return true
			}
		}
	}
	return h.hasChecksum(cells)
}

func (h *Header) hasChecksum(cells []string) bool {
	for n, c := range h.Columns {
		if c.Meaning.IsChecksum() && onlyChecksum.MatchString(CellAt(cells, n)) {
			return true
		}
	}
	return false
}
