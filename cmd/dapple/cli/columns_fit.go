package cli

import (
	"strings"
	"unicode/utf8"
)

const (
	// columnGap is the number of spaces between columns.
	columnGap = 2
	// minWidth is the minimum width to which a column is truncated. If that does not suffice, lines
	// are longer than the terminal.
	minWidth = 12
)

// fitColumns fits a table into a terminal: it cuts the cells of the widest columns until a line has at most width
// characters.
func fitColumns(rows [][]string, width int) {
	var columns []int
	for _, cells := range rows {
		for i, cell := range cells {
			if i == len(columns) {
				columns = append(columns, 0)
			}
			columns[i] = max(columns[i], utf8.RuneCountInString(cell))
		}
	}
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
	letters := []rune(cell)
	if len(letters) <= width {
		return cell
	}
	end := 0
	if !strings.Contains(cell, " ") {
		end = (width - 1) / 2
	}
	return string(letters[:width-1-end]) + "…" + string(letters[len(letters)-end:])
}
