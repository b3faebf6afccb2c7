package cli

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/internal/attention"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// tableBlock is the number of table rows that are aligned together. A longer list needs no more memory, and
// its first rows appear early.
const tableBlock = 500

// shownDigits is the number of characters to which a table shortens a long id, such as a rule's, on a terminal.
const shownDigits = 8

// table prints rows in aligned columns. The first row has the titles. On a terminal, each row takes one line; elsewhere
// nothing is cut.
type table struct {
	w       io.Writer
	rows    int
	block   [][]string // rows that are not printed yet
	colours bool
	width   int // width of the terminal, or 0 for other output
}

func newTable(s *Streams) *table {
	out := filetree.Unescaped(s.Out) // addRow escapes the cells, and their colours must stay
	return &table{w: out, colours: s.wantsColours(), width: terminalWidth(out)}
}

// terminalWidth returns how many characters a line of a terminal has, and 0 for any other output.
func terminalWidth(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}

func (t *table) addRow(cells []string) error {
	shown := make([]string, len(cells))
	for i, cell := range cells {
		shown[i] = EscapeControls(cell)
	}
	t.block = append(t.block, shown)
	if t.rows++; t.rows%tableBlock == 0 {
		return t.flush()
	}
	return nil
}

// flush prints the buffered rows.
func (t *table) flush() error {
	if t.width > 0 {
		fitColumns(t.block, t.width)
	}

	widths, hasTitles := measureColumns(t.block), t.rows == len(t.block)
	var lines strings.Builder
	for row, cells := range t.block {
		lines.WriteString(t.formatRow(cells, widths, hasTitles && row == 0))
	}
	t.block = t.block[:0]

	_, err := io.WriteString(t.w, lines.String())
	return err
}

// formatRow returns the line of a row. A title has no colour, even if it is the name of a state.
func (t *table) formatRow(cells []string, widths []int, areTitles bool) string {
	var line strings.Builder
	for i, cell := range cells {
		padding := widths[i] - cellWidth(cell) + columnGap

		if t.colours && areTitles {
			cell = plain + cell + reset
		} else if t.colours {
			cell = colourOf(cell) + cell + reset
		}
		line.WriteString(cell + strings.Repeat(" ", padding))
	}

	return strings.TrimRight(line.String(), " ") + "\n"
}

// ANSI colour codes.
const (
	plain  = "\x1b[39m"
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	reset  = "\x1b[0m"
)

// colourOf returns the ANSI colour code for a cell. Only states, such as OK or STUCK, are coloured.
func colourOf(cell string) string {
	switch attention.SeverityOf(cell) {
	case attention.Good:
		return green
	case attention.Pending:
		return yellow
	case attention.Bad:
		return red
	}
	return plain
}
