package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"golang.org/x/term"

	"github.com/dapple-catalogue/dapple/internal/attention"
)

// tableBlock is the number of table rows that are aligned together. A longer list needs no more memory, and
// its first rows appear early.
const tableBlock = 500

// shownDigits is the number of characters to which a table shortens a long id, such as a rule's, on a terminal.
const shownDigits = 8

// table prints rows in aligned columns. The first row has the titles. On a terminal, each row takes one line; elsewhere
// nothing is cut.
type table struct {
	w       *tabwriter.Writer
	rows    int
	block   [][]string // rows that are not printed yet
	colours bool
	width   int // width of the terminal, or 0 for other output
}

func newTable(s *Streams) *table {
	return &table{w: tabwriter.NewWriter(&trimmer{to: s.Out}, 0, 0, columnGap, ' ', 0), colours: s.wantsColours(), width: terminalWidth(s.Out)}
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
		shown[i] = escapeControls(cell)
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
	hasTitles := t.rows == len(t.block)
	for row, cells := range t.block {
		if t.colours {
			addColours(cells, hasTitles && row == 0)
		}
		if _, err := fmt.Fprintln(t.w, strings.Join(cells, "\t")); err != nil {
			return err
		}
	}
	t.block = t.block[:0]
	return t.w.Flush()
}

// trimmer is a writer that drops trailing spaces from lines. They arise because rows must include empty
// cells to keep the columns aligned.
type trimmer struct {
	to     io.Writer
	spaces int // number of spaces held back since the last other byte
}

// Write implements io.Writer.
func (t *trimmer) Write(b []byte) (int, error) {
	kept := make([]byte, 0, len(b)+t.spaces)
	for _, c := range b {
		switch c {
		case ' ':
			t.spaces++
			continue
		case '\n':
			t.spaces = 0
		}
		for ; t.spaces > 0; t.spaces-- {
			kept = append(kept, ' ')
		}
		kept = append(kept, c)
	}
	_, err := t.to.Write(kept)
	return len(b), err
}

// ANSI colour codes. They must have equal length, because they count towards the column width.
const (
	plain  = "\x1b[39m"
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
)

// addColours wraps each cell of a row in colour codes. A title stays plain, even if it is the name of a state.
func addColours(cells []string, areTitles bool) {
	for i, cell := range cells {
		colour := colourOf(cell)
		if areTitles {
			colour = plain
		}
		cells[i] = colour + cell + "\x1b[0m"
	}
}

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
