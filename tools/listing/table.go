package listing

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// tableLine is a row of a table with its text.
type tableLine struct {
	cells
	text string // with its line break, unless the listing ends without one
	// isAboveHeader is set for a title, a remark, or a row that sorting has moved there.
	isAboveHeader bool
	doubt         func(text string)
}

// read visits the rows of a table. A later header replaces the first, as where two files were joined.
func (t *table) read(name string, from io.Reader, to Visitor) error {
	rows := bufio.NewScanner(from)
	rows.Buffer(make([]byte, 2*headLength), maxEntry)
	rows.Split(func(data []byte, ended bool) (int, []byte, error) { return t.scanRow(data, ended && rows.Err() == nil) })

	number, headerLine := 1, t.line
	doubt := func(text string) { to.Doubt(number, text) }
	for ; rows.Scan(); number += strings.Count(rows.Text(), "\n") {
		l := &tableLine{text: rows.Text(), isAboveHeader: number < headerLine, doubt: doubt}
		l.cells, _ = splitRow(l.text, t.separator)

		if next := t.findHeader(l, number == headerLine); next != nil {
			t = next
			for _, text := range t.doubts {
				doubt(text)
			}
			continue
		}

		row, err := t.parseRow(l)
		if err == nil && row != (Row{}) {
			err = to.Row(row)
		}
		if err != nil {
			return fmt.Errorf("%s:%d: %w", name, number, err)
		}
	}

	if err := rows.Err(); err != nil {
		return fmt.Errorf("%s:%d: %w", name, number, err)
	}
	return nil
}

// findHeader returns the table that begins with a line, or nil if the line is not a header.
func (t *table) findHeader(l *tableLine, isFirstHeader bool) *table {
	switch {
	case isFirstHeader:
		return t
	case l.isAboveHeader, t.hasSize(l.cells), t.hasChecksum(l.cells):
		return nil
	case strings.HasPrefix(l.text, "#") && !strings.HasPrefix(t.titles[0], "#"):
		return nil
	}

	// Other cells of a file's row can equal titles, as "file" and "md5" do.
	if !t.isTitle(l.at(t.path).value) {
		return nil
	}
	return newTable(l.cells, t.separator, t.hasUsualOrder && nonEntry.MatchString(l.text))
}

// isTitle reports whether a cell has a known title, or the title of this table's paths.
func (t *table) isTitle(cell string) bool {
	return MeaningOf(cell) != NoMeaning || strings.EqualFold(strings.TrimPrefix(cell, "\ufeff"), t.titles[t.path])
}

// programMessage matches a line such as "find: 'raw': Permission denied", which shows that a listing is incomplete.
var programMessage = regexp.MustCompile(`^[a-z/][\w./-]*: |^(?i:error|fatal)\b|^\[(?:ERROR|FATAL)\]`)

// parseRow reads a row. The result is empty if the row names no file.
func (t *table) parseRow(l *tableLine) (Row, error) {
	if l.at(t.path).value == "" && IsDecoration(l.values(), t.separator) {
		return Row{}, nil
	}

	other := t.rejoinPath(l)
	place, fallback := t.readPlace(l.cells, t.path), t.readPlace(l.cells, t.fallback)
	place.Written = cmp.Or(other, place.Written)
	path := cmp.Or(place.Path, fallback.Path)

	isRemark, err := t.checkRemark(l, path)
	if isRemark {
		return Row{Written: path}, err
	}
	if path == "" {
		return Row{}, t.checkPathless(l)
	}
	if l.at(t.path).isOpen() && !t.canHaveBareQuotes() {
		l.doubt("the quotation mark that begins a path is not closed")
		place = Place{Path: strings.TrimPrefix(place.Path, `"`), Written: place.Path}
	}

	row := t.newRow(l.cells, place, fallback)
	if !row.IsDir {
		t.readMeasures(&row.Entry, l)
	}

	isEntryWithoutHeader := t.hasUsualOrder && row.Sized
	if !isEntryWithoutHeader && IsTotalsLabel(path) && !t.hasChecksum(l.cells) {
		return Row{Written: path}, nil
	}
	return row, nil
}

// newRow returns a row without size and checksums. place and fallback are the readings of its two columns with paths.
func (t *table) newRow(from cells, place, fallback Place) Row {
	row := Row{Path: place.Path, Written: place.Written, Literal: place.Literal, Fallback: fallback}
	row.Host = cmp.Or(hostOf(from.at(t.path).value), hostOf(from.at(t.fallback).value), hostOf(from.at(t.url).value))

	path := cmp.Or(place.Path, fallback.Path)
	row.IsDir = strings.HasSuffix(path, "/") && strings.HasSuffix(cmp.Or(fallback.Path, path), "/")
	return row
}

// canHaveBareQuotes reports whether the table's separator is one with which programs write paths as they are.
func (t *table) canHaveBareQuotes() bool { return t.separator == '\t' || t.separator == '|' }

// checkRemark reports whether a line is probably not a file's row. It returns an error if the line shows that the
// listing is incomplete.
func (t *table) checkRemark(l *tableLine, path string) (isRemark bool, err error) {
	text := strings.TrimRight(l.text, "\r\n")
	isShort := len(l.cells) < len(t.titles)
	switch {
	case l.isAboveHeader && (isShort || !t.describesFile(l.cells)):
		if len(l.cells) > 1 && !strings.HasPrefix(text, "#") && slices.ContainsFunc(l.values()[1:], HasText) {
			l.doubt("rows above the header are not compared")
		}
		return true, nil
	case t.hasSize(l.cells), t.hasChecksum(l.cells):
		return false, nil
	case nonEntry.MatchString(text), IsDecoration(l.values(), t.separator):
		return true, nil
	case isShort && programMessage.MatchString(text):
		return true, fmt.Errorf("%.200q is not a row of the table, so the listing may be incomplete", text)
	case isShort && text == l.text && !strings.Contains(text, " "):
		return true, errors.New("the listing breaks off in this row: copy it again, or end it with a line break if it is complete")
	case len(l.cells) == 1, strings.Contains(path, " ") && !slices.ContainsFunc(l.values()[1:], HasText):
		l.doubt("rows with only one cell are not compared, and are never dark")
		return true, nil
	}
	return false, nil
}

// checkPathless refuses a row that has a file's checksum but no path, because that file would look lost.
func (t *table) checkPathless(l *tableLine) error {
	if t.hasChecksum(l.cells) {
		return fmt.Errorf("the row has a checksum, but %s is empty: fill it, or remove the row", t.describe(t.path))
	}

	l.doubt("rows without a path are left out")
	return nil
}

// rejoinPath handles a path that has the separator, but no quotation marks. If the size shows where the path ends,
// rejoinPath joins its cells. It returns the other possible path, or "".
func (t *table) rejoinPath(l *tableLine) (other string) {
	surplus := len(l.cells) - len(t.titles)
	if len(t.sizes) == 0 || t.sizes[0] < t.path || t.hasSize(l.cells) {
		if surplus <= 0 || t.hasUsualOrder || l.cells[len(l.cells)-1].value == "" {
			return ""
		}
		return t.readPlace(l.joined(t.path, surplus, t.separator), t.path).Path
	}

	size := t.sizes[0]
	for count := 1; size+count < len(l.cells); count++ {
		if !plainNumber.MatchString(l.cells[size+count].value) {
			continue
		}

		joined := l.joined(t.path, count, t.separator)
		mayLackCells := t.separator == '|' && surplus != 0 && !IsUnknown(l.cells[size].value)
		if count > surplus && !mayLackCells {
			return t.readPlace(joined, t.path).Path
		}

		l.doubt(fmt.Sprintf("paths seem to contain the separator %q", t.separator))
		other = t.readPlace(l.cells, t.path).Path
		l.cells = joined
		return other
	}
	return ""
}

var webURL = regexp.MustCompile(`^(?i:https?|davs?)://`)

// readPlace reads a cell with a path or a URL.
func (t *table) readPlace(row cells, column int) Place {
	c := row.at(column)
	if c.value == "" {
		return Place{}
	}

	value, written := c.value, c.spaced
	if t.canHaveBareQuotes() && c.spaced == c.value {
		written = c.written
	}
	if webURL.MatchString(value) {
		value, _, _ = strings.Cut(value, "?")
		if decoded, err := url.PathUnescape(value); err == nil {
			value = decoded
		}
	}

	place := Place{Path: trimHost(value)}
	if written != value {
		place.Written = trimHost(written)
	}
	if t.hasUsualOrder && column == pathPosition && strings.TrimRight(c.written, " ") != value {
		place.Literal = trimHost(c.written)
	}
	return place
}
