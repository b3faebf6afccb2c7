package importer

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Ignored are columns of a table that an import does not know.
type Ignored struct {
	Source  string
	Line    int // of the header
	Columns []string
}

// separators are what may stand between the cells of a row. The last one is that of Rucio's commands.
const separators = ",;\t|"

// table reads rows under a header line, whose titles say what the columns mean.
type table struct {
	offset, line int // of the header
	separator    rune
	titles       []string
	columns      []column // set is nil for one that is ignored
	ignored      func(Ignored)
}

// newTable returns the table with this header, or nil if the line is none: it names fewer than two columns of an
// import, or none with the name of a file. A row of a replica dump stands for the header that it lacks.
func newTable(header string) (best *table) {
	most := 1
	for _, separator := range separators {
		t := &table{separator: separator}
		titles, err := t.reader(strings.NewReader(header)).Read()
		if err != nil {
			continue
		}
		if isDumpRow(titles) {
			return dumpTable(separator)
		}
		known, named := 0, false
		for _, title := range titles {
			c, found := columnOf(title)
			t.titles, t.columns = append(t.titles, strings.TrimSpace(title)), append(t.columns, c)
			if found {
				known++
				named = named || c.about == aboutName
			}
		}
		if named && known > most {
			best, most = t, known
		}
	}
	return best
}

// dumpTitles are the columns of a replica dump, which has no header. A spreadsheet may have saved it.
var dumpTitles = []string{"RSE", "scope", "name", "checksum", "size", "created_at", "path", "", "state"}

func isDumpRow(cells []string) bool {
	if len(cells) != len(dumpTitles) {
		return false
	}
	_, err := parseSize(cells[4])
	return err == nil
}

func dumpTable(separator rune) *table {
	t := &table{separator: separator, titles: dumpTitles}
	for _, title := range dumpTitles {
		c, _ := columnOf(title)
		t.columns = append(t.columns, c)
	}
	return t
}

// check returns an error if the table lacks a column that an import needs.
func (t *table) check() error {
	for _, about := range []string{aboutSize, aboutRSE} {
		if !slices.ContainsFunc(t.columns, func(c column) bool { return c.about == about }) {
			return fmt.Errorf("the table has no column for the %s of the files: give it the title %q", about, strings.ToLower(about))
		}
	}
	return nil
}

func (t *table) reader(from io.Reader) *csv.Reader {
	rows := csv.NewReader(from)
	rows.Comma, rows.FieldsPerRecord, rows.ReuseRecord = t.separator, -1, true
	rows.TrimLeadingSpace = t.separator != '\t' // which is a space itself
	return rows
}

// each reads the rows.
func (t *table) each(name string, from *bufio.Reader, visit func(entry) error) error {
	at := itemPosition{number: t.line}
	if err := t.check(); err != nil {
		return fmt.Errorf("%s: %w", at.in(name), err)
	}
	t.reportIgnored(name)
	_, _ = from.Discard(t.offset) // it was peeked
	limited := &bounded{from: from}
	rows := t.reader(limited)
	for {
		limited.left = maxEntry
		start := rows.InputOffset()
		cells, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		var wrong *csv.ParseError
		if errors.As(err, &wrong) {
			at.number, err = t.line+wrong.StartLine-1, nil
			if wrong.Line > wrong.StartLine { // the rows between are lost
				err = errors.New("the quotation mark that begins a text in this row is not closed")
			}
		} else if err == nil {
			line, _ := rows.FieldPos(0)
			at.number = t.line + line - 1
		}
		if err == nil && (wrong != nil || !t.isEmpty(cells)) {
			length := int(rows.InputOffset() - start)
			err = visit(entry{itemPosition: at, length: length, row: func() (*item, error) { return t.parse(cells, wrong) }})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", at.in(name), err)
		}
	}
}

func (t *table) reportIgnored(name string) {
	var ignored []string
	for i, c := range t.columns {
		if c.set == nil && t.titles[i] != "" {
			ignored = append(ignored, t.titles[i])
		}
	}
	if len(ignored) > 0 && t.ignored != nil {
		t.ignored(Ignored{name, t.line, ignored})
	}
}

// isEmpty reports whether a row says nothing: it is empty, a line of a frame, or the header, also when it is repeated.
func (t *table) isEmpty(cells []string) bool {
	hasText := func(cell string) bool {
		return strings.ContainsFunc(cell, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) })
	}
	return !slices.ContainsFunc(cells, hasText) || slices.EqualFunc(cells, t.titles, func(cell, title string) bool { return strings.TrimSpace(cell) == title })
}

// parse reads the cells of a row, or says what is wrong with its quotation marks.
func (t *table) parse(cells []string, wrong *csv.ParseError) (*item, error) {
	if wrong != nil {
		return nil, fmt.Errorf("the quotation mark at character %d is in the middle of a text: double it, and put the text into quotation marks", wrong.Column)
	}
	l := &line{}
	for i, cell := range cells {
		cell = strings.TrimSpace(cell)
		switch {
		case cell == "":
			continue
		case i >= len(t.columns):
			return nil, fmt.Errorf("the row has %d columns and the header %d: put a text with the separator %q into quotation marks", len(cells), len(t.columns), t.separator)
		case t.columns[i].set == nil:
			continue
		case !utf8.ValidString(cell):
			return nil, fmt.Errorf("column %s: %q is not in UTF-8: save the table in that encoding", t.titles[i], cell)
		}
		if err := t.columns[i].set(l, cell); err != nil {
			return nil, fmt.Errorf("column %s: %w", t.titles[i], err)
		}
	}
	return l.item()
}
