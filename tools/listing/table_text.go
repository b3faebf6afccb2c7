package listing

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// TableRow is a row of a table in a text.
type TableRow struct {
	Line int
	// Cells have no quotation marks, but keep their spaces.
	Cells []string
	// Text is the row as it is written, with its line break unless the input ends without one.
	Text string
	// Fault says which rule of CSV the row breaks, or is nil. Such a cell keeps its quotation marks.
	Fault error

	written []string // the cells with their quotation marks
}

// ErrUnclosed is the fault of a row whose end is not known, so that the following lines may belong to it.
var ErrUnclosed = errors.New("the quotation mark that begins a text in this row is not closed")

var errStrayQuote = errors.New("a quotation mark is in the middle of a quoted text: double it")

// hasBareQuotes reports whether a separator is one with which programs such as find write paths as they are.
func hasBareQuotes(separator rune) bool { return separator == '\t' || separator == '|' }

// splitRow returns the first row of a text. It reads CSV, but takes a quotation mark that breaks those rules as text.
// encoding/csv would either drop such a row, or join it with the following ones.
func splitRow(text string, separator rune) (row TableRow) {
	line := text[:lineLength(text)]
	if !strings.Contains(line, `"`) {
		cells := strings.Split(strings.TrimRight(line, "\r\n"), string(separator))
		return TableRow{Cells: cells, Text: line, written: cells}
	}

	ends := string(separator) + "\n"
	for rest := text; ; rest = rest[1:] {
		content, length, fault := cutQuoted(rest, ends)
		isQuoted := length > 0
		if !isQuoted {
			length = strings.IndexAny(rest[:lineLength(rest)]+"\n", ends)
			content = strings.TrimRight(rest[:length], "\r")
		}
		if errors.Is(fault, ErrUnclosed) || (row.Fault == nil && !hasBareQuotes(separator)) {
			row.Fault = fault
		}
		row.Cells, row.written = append(row.Cells, content), append(row.written, strings.TrimRight(rest[:length], "\r"))

		if rest = rest[length:]; rest == "" || rest[0] == '\n' {
			row.Text = strings.TrimSuffix(text, strings.TrimPrefix(rest, "\n"))
			return row
		}
	}
}

func lineLength(text string) int {
	if at := strings.IndexByte(text, '\n'); at >= 0 {
		return at + 1
	}
	return len(text)
}

// cutQuoted returns the content and the length of a quoted cell at the start of a text. One of ends must follow it.
// The length is 0 if there is no such cell.
func cutQuoted(text, ends string) (content string, length int, fault error) {
	inside, found := strings.CutPrefix(strings.TrimLeft(text, " "), `"`)
	if !found {
		return "", 0, nil
	}

	for at := 0; at < len(inside); at++ {
		switch {
		case inside[at] != '"':
		case strings.HasPrefix(inside[at:], `""`):
			at++
		default:
			rest := strings.TrimLeft(inside[at+1:], " \r")
			if rest != "" && strings.IndexByte(ends, rest[0]) < 0 {
				return "", 0, errStrayQuote
			}
			return strings.ReplaceAll(inside[:at], `""`, `"`), len(text) - len(rest), nil
		}
	}
	return "", 0, ErrUnclosed
}

// lineQueue reads lines with their line breaks, and can look ahead.
type lineQueue struct {
	*bufio.Scanner
	ahead []string
}

func newLineQueue(from io.Reader) *lineQueue {
	q := &lineQueue{Scanner: bufio.NewScanner(from)}
	q.Buffer(make([]byte, HeadLength), maxEntry)
	q.Split(func(data []byte, hasEnded bool) (int, []byte, error) {
		length := bytes.IndexByte(data, '\n') + 1
		if length == 0 && hasEnded && q.Err() == nil {
			length = len(data)
		}
		if length == 0 {
			return 0, nil, nil
		}
		return length, data[:length], nil
	})
	return q
}

// has reports whether there are that many further lines, and puts them into ahead.
func (q *lineQueue) has(count int) bool {
	for len(q.ahead) < count && q.Scan() {
		q.ahead = append(q.ahead, q.Text())
	}
	return len(q.ahead) >= count
}

// EachRow visits the rows of a table in a text, including those above the header. Its errors begin with the name of
// the list and a line.
func (h *Header) EachRow(name string, from io.Reader, visit func(*TableRow) error) error {
	lines, number := newLineQueue(from), 1
	for lines.has(1) {
		row, count := splitRow(lines.ahead[0], h.Separator), 1
		if errors.Is(row.Fault, ErrUnclosed) && number >= h.Line {
			row, count = h.joinLines(lines, row)
		}

		row.Line = number
		if number != h.Line || h.IsDump {
			if err := visit(&row); err != nil {
				return fmt.Errorf("%s:%d: %w", name, number, err)
			}
		}
		lines.ahead, number = lines.ahead[count:], number+count
	}

	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = errTooLong
	}
	if err != nil {
		return fmt.Errorf("%s:%d: %w", name, number, err)
	}
	return nil
}

// joinLines returns the row that continues a first line with an open quotation mark, and its number of lines. It
// returns that line alone if it would join rows that each describe a file, as two stray quotation marks do.
func (h *Header) joinLines(lines *lineQueue, first TableRow) (row TableRow, count int) {
	files, length := 0, 0
	for count = 1; length < maxCell && files < 2 && lines.has(count); count++ {
		line := lines.ahead[count-1]
		length += len(line)
		if alone := splitRow(line, h.Separator); len(alone.Cells) >= h.Width && h.describesFile(alone.Cells) {
			files++
		}
		if files > 1 || !strings.Contains(line, `"`) {
			continue
		}

		row = splitRow(strings.Join(lines.ahead[:count], ""), h.Separator)
		if !errors.Is(row.Fault, ErrUnclosed) {
			if row.Fault == nil && len(row.Text) == length {
				return row, count
			}
			break
		}
	}
	return first, 1
}

// maxCell bounds the length in bytes of a row that spans lines.
const maxCell = 256 << 10
