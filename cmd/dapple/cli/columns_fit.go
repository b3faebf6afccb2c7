package cli

import (
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

const (
	// columnGap is the number of spaces between columns.
	columnGap = 2
	// minWidth is the minimum width to which a column is truncated. If that does not suffice, lines
	// are longer than the terminal.
	minWidth = 12
)

// cellWidth returns the width of an escaped cell on a terminal, where some characters count twice.
func cellWidth(cell string) int {
	if utf8.RuneCountInString(cell) == len(cell) { // uniseg would take most of the time of a long list
		return len(cell)
	}
	return uniseg.StringWidth(cell)
}

// measureColumns returns the width of each column.
func measureColumns(rows [][]string) (widths []int) {
	for _, cells := range rows {
		for i, cell := range cells {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], cellWidth(cell))
		}
	}

	return widths
}

// fitColumns fits a table into a terminal: it cuts the cells of the widest columns until a line has at most width
// characters.
func fitColumns(rows [][]string, width int) {
	columns := measureColumns(rows)
	excess := columnGap*(len(columns)-1) - width
	for _, column := range columns {
		excess += column
	}
	for ; excess > 0; excess-- {
		widest := 0
		for i, column := range columns {
			if column > columns[widest] {
				widest = i
			}
		}
		if columns[widest] <= minWidth {
			break
		}
		columns[widest]--
	}
	for _, cells := range rows {
		for i, cell := range cells {
			cells[i] = shortenCell(cell, columns[i])
		}
	}
}

// shortenCell cuts a cell to width characters. It removes the end of a text with spaces, and
// otherwise the middle, because names often differ only at the end.
func shortenCell(cell string, width int) string {
	whole := cellWidth(cell)
	if whole <= width {
		return cell
	}

	endWidth := 0
	if !strings.Contains(cell, " ") {
		endWidth = (width - 1) / 2
	}

	var start, end strings.Builder
	for letters, at := uniseg.NewGraphemes(cell), 0; letters.Next(); at += letters.Width() {
		switch {
		case at+letters.Width() < width-endWidth:
			start.WriteString(letters.Str())
		case at >= whole-endWidth:
			end.WriteString(letters.Str())
		}
	}

	return start.String() + "…" + end.String()
}
