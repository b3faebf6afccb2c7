package listing

import (
	"bytes"
	"strings"
)

// cell is a cell of a table in a text.
type cell struct {
	// value has neither padding nor quotation marks. spaced has the padding within them, and written has both.
	value, spaced, written string
}

// isOpen reports whether the cell begins with a quotation mark that nothing closes.
func (c cell) isOpen() bool { return c.spaced == c.written && strings.HasPrefix(c.value, `"`) }

// cells is a row of a table.
type cells []cell

// at returns the cell in a column, which is empty if the row has no such column.
func (row cells) at(column int) cell {
	if column < 0 || column >= len(row) {
		return cell{}
	}
	return row[column]
}

func (row cells) values() []string {
	values := make([]string, len(row))
	for n, c := range row {
		values[n] = c.value
	}
	return values
}

// joined returns the row in which a column has taken up the next count cells, with their separators.
func (row cells) joined(column, count int, separator rune) cells {
	text := row[column].written
	for _, c := range row[column+1 : column+count+1] {
		text += string(separator) + c.written
	}

	joined := append(cells{}, row[:column]...)
	joined = append(joined, cell{strings.TrimSpace(text), text, text})
	return append(joined, row[column+count+1:]...)
}

// splitRow returns the first row of a text, and its length with the line break. It reads CSV, but takes a quotation
// mark that breaks those rules as text, because find and similar programs quote nothing. encoding/csv would either
// drop such a row, or join it with the following ones.
func splitRow(text string, separator rune) (row cells, length int) {
	ends := string(separator) + "\n"
	for {
		rest := text[length:]
		spaced, end, isQuoted := cutQuoted(rest, ends)
		if !isQuoted {
			if end = strings.IndexAny(rest, ends); end < 0 {
				end = len(rest)
			}
			spaced = strings.TrimSuffix(rest[:end], "\r")
		}
		row = append(row, cell{strings.TrimSpace(spaced), spaced, strings.TrimSuffix(rest[:end], "\r")})

		if end == len(rest) {
			return row, len(text)
		}
		length += end + 1
		if rest[end] == '\n' {
			return row, length
		}
	}
}

// cutQuoted returns the content and the length of a quoted cell at the start of a text. One of ends must follow it.
func cutQuoted(text, ends string) (content string, length int, found bool) {
	inside, found := strings.CutPrefix(strings.TrimLeft(text, " "), `"`)
	if !found {
		return "", 0, false
	}

	for at := 0; at < len(inside); at++ {
		switch {
		case inside[at] != '"':
		case strings.HasPrefix(inside[at:], `""`):
			at++
		default:
			rest := strings.TrimLeft(inside[at+1:], " \r")
			isEnd := rest == "" || strings.IndexByte(ends, rest[0]) >= 0
			return strings.ReplaceAll(inside[:at], `""`, `"`), len(text) - len(rest), isEnd
		}
	}
	return "", 0, false
}

// scanRow is a bufio.SplitFunc that returns a row with its line break. A quoted text may span lines, unless it would
// join lines that each describe a file.
func (t *table) scanRow(data []byte, ended bool) (length int, row []byte, err error) {
	line := bytes.IndexByte(data, '\n') + 1
	switch {
	case line == 0 && (!ended || len(data) == 0):
		return 0, nil, nil
	case line == 0:
		return len(data), data, nil
	case !t.hasOpenCell(data[:line]):
		return line, data[:line], nil
	case len(data) < line+headLength && !ended:
		return 0, nil, nil
	}

	ahead := string(data[:min(len(data), line+headLength)])
	_, length = splitRow(ahead, t.separator)

	files := 0
	for one := range strings.Lines(ahead[:length]) {
		if row, _ := splitRow(one, t.separator); t.describesFile(row) {
			files++
		}
	}
	if files > 1 {
		length = line
	}
	return length, data[:length], nil
}

func (t *table) hasOpenCell(line []byte) bool {
	if bytes.IndexByte(line, '"') < 0 {
		return false
	}

	row, _ := splitRow(string(line), t.separator)
	for _, c := range row {
		if c.isOpen() {
			return true
		}
	}
	return false
}
