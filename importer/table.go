package importer

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/importer/internal/workbook"
	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// Ignored names the columns of a table that the importer does not recognize.
type Ignored struct {
	Source  string
	Line    int // line number of the header
	Columns []string
}

// separators lists the characters that may separate the cells of a row. Rucio's commands print
// tables with |.
const separators = ",;\t|"

// table reads rows under a header line, whose titles say what the columns mean.
type table struct {
	offset, line int // byte offset and line number of the header in the input
	separator    rune
	titles       []string
	// columns has the parser of each column. For an ignored column, the function set is nil.
	columns []column
	// keys has the metadata key of each column, or "" if the column is not stored as metadata.
	keys []string
	parseOptions
	// dumped is set if the table is one of Rucio's replica dumps. decimal is set once a row had an Adler-32
	// checksum in decimal instead of hexadecimal, so that later checksums made only of digits are suspect too.
	dumped, decimal bool
	// padded is set if the header has spaces around its titles. Spaces around cells are then
	// padding too.
	padded bool
	// typed holds the cells of the current row with their spreadsheet types, such as text or number. It is nil
	// unless the table is a sheet of a workbook.
	typed []workbook.Cell
}

// newTable returns a table for a header line, or nil if the line is not a header. A header needs at least
// two known columns, one of them for the file's name. A row of a replica dump, which has no header, also
// yields a table.
func (o parseOptions) newTable(header string) *table {
	return o.newTableWithMinimum(header, minKnownColumns)
}

const minKnownColumns = 2

// newTableWithMinimum returns a table for a header line, or nil if the line is not a header. least is the minimum
// number of column titles that the importer must recognize.
func (o parseOptions) newTableWithMinimum(header string, least int) (best *table) {
	most := least - 1
	for _, separator := range separators {
		titles, err := (&table{separator: separator}).newCSVReader(strings.NewReader(header)).Read()
		if err != nil {
			continue
		}
		t, known := o.tableOf(titles, separator)
		if t.dumped {
			return t
		}
		t.padded = t.padded || strings.Contains(header, string(separator)+" ")
		if known > most {
			best, most = t, known
		}
	}
	return best
}

// tableOf returns a table with the given column titles, and the number of columns that the importer
// recognizes. The number is 0 unless there is a column for the file's name and at least one other.
func (o parseOptions) tableOf(titles []string, separator rune) (t *table, known int) {
	if isDumpRow(titles) {
		return o.dumpTable(separator, len(titles)), len(dumpTitles)
	}
	t = &table{separator: separator, parseOptions: o, padded: slices.ContainsFunc(titles[:len(titles)-1], isSpaced)}
	named := false
	for _, title := range titles {
		c, found := columnOf(title)
		t.titles, t.columns = append(t.titles, strings.TrimSpace(title)), append(t.columns, c)
		key := o.metaKey(strings.TrimSpace(title), found)
		if t.keys = append(t.keys, key); found || key != "" {
			known++
			named = named || c.kind == columnName || c.kind == columnPath
		}
	}
	if !named || len(titles) == 1 {
		return t, 0
	}
	return t, known
}

// dumpTitles are the column titles assumed for one of Rucio's replica dumps, which has no header line. They also
// apply to a dump that was saved from a spreadsheet.
var dumpTitles = []string{"RSE", "scope", "name", "checksum", "size", "created_at", "path", "", "state"}

func isDumpRow(cells []string) bool {
	if last := len(dumpTitles) - 1; len(cells) <= last || len(cells) > last+1 && !isState(cells[last]) {
		return false
	}
	_, err := units.ParseFileSize(cells[4])
	return err == nil
}

func isState(cell string) bool {
	_, known := stateLetter(cell)
	return known && len(cell) == 1
}

func (o parseOptions) dumpTable(separator rune, width int) *table {
	t := &table{separator: separator, titles: make([]string, width), keys: make([]string, width), parseOptions: o, dumped: true}
	copy(t.titles, dumpTitles)
	for _, title := range t.titles {
		c, _ := columnOf(title)
		t.columns = append(t.columns, c)
	}
	return t
}

// checkColumns returns an error if the table lacks a column that an import needs.
func (t *table) checkColumns() error {
	has := func(about string) bool {
		return slices.ContainsFunc(t.columns, func(c column) bool { return c.kind == about })
	}
	for _, key := range t.meta {
		if key != otherColumns && !slices.Contains(t.keys, key) {
			return fmt.Errorf("the table has no column %q for --meta: its columns are %s", key, strings.Join(t.titles, ", "))
		}
	}
	for _, key := range t.keys {
		if err := t.checkControl(key); err != nil {
			return fmt.Errorf("the column %w", err)
		}
	}
	switch {
	case len(t.meta) > 0:
	case !has(columnSize):
		return errors.New(`the table has no column for the size of the files: give it the title "size", or name its columns of metadata with --meta`)
	case !has(columnRSE) && t.rse == "":
		return errors.New(`the table has no column for the RSE of the files: give it the title "rse", or name the RSE with --rse`)
	}
	return nil
}

func (t *table) newCSVReader(from io.Reader) *csv.Reader {
	rows := csv.NewReader(from)
	rows.Comma, rows.FieldsPerRecord, rows.ReuseRecord = t.separator, -1, true
	// Do not trim in a tab-separated table: the CSV reader counts tabs as white space, and would skip empty
	// cells.
	rows.TrimLeadingSpace = t.separator != '\t'
	return rows
}

// eachRow parses the table's rows and calls visit for each.
func (t *table) eachRow(name string, from *bufio.Reader, visit func(entry) error) error {
	if err := t.checkHeader(name); err != nil {
		return err
	}
	at := itemPosition{number: t.line}
	_, _ = from.Discard(t.offset) // cannot fail: these bytes are already buffered
	limited := &boundedReader{from: from}
	recorded := &recordingReader{from: limited}
	rows := t.newCSVReader(recorded)
	for {
		limited.left = maxEntry
		cells, err := rows.Read()
		text := recorded.takeUntil(rows.InputOffset())
		if errors.Is(err, io.EOF) {
			return nil
		}
		var wrong *csv.ParseError
		if errors.As(err, &wrong) {
			at.number, err = t.line+wrong.StartLine-1, nil
			// A CSV error that spans several lines comes from an unclosed quotation mark. The reader has then
			// consumed the following rows too, so stop the import.
			if wrong.Line > wrong.StartLine {
				err = errors.New("the quotation mark that begins a text in this row is not closed")
			}
		} else if err == nil {
			line, _ := rows.FieldPos(0)
			at.number = t.line + line - 1
		}
		if err == nil && (wrong != nil || !t.isEmpty(cells)) {
			err = visit(entry{itemPosition: at, length: len(text), read: func() (*item, error) { return t.parseRow(cells, text, wrong) }})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", at.formatIn(name), err)
		}
	}
}

// checkHeader checks the header, and reports the columns that are ignored.
func (t *table) checkHeader(name string) error {
	if err := t.checkColumns(); err != nil {
		return fmt.Errorf("%s:%d: %w", name, t.line, err)
	}
	var ignored []string
	for i, c := range t.columns {
		if c.set == nil && t.titles[i] != "" && t.keys[i] == "" {
			ignored = append(ignored, t.titles[i])
		}
	}
	if len(ignored) > 0 && t.ignored != nil {
		t.ignored(Ignored{name, t.line, ignored})
	}
	return nil
}

// isEmpty reports whether a row holds no data: it is blank, a border line of the table, or a copy
// of the header.
func (t *table) isEmpty(cells []string) bool {
	hasText := func(cell string) bool {
		return strings.ContainsFunc(cell, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) })
	}
	// Rucio's commands print a line with the total below a table.
	isTotal := t.separator == '|' && len(cells) == 1 && strings.HasPrefix(cells[0], "Total ")
	return !slices.ContainsFunc(cells, hasText) || isTotal || slices.EqualFunc(cells, t.titles, func(cell, title string) bool { return strings.TrimSpace(cell) == title })
}

// parseRow parses the cells of a row. If wrong, the CSV reader's error for this row, is not nil, parseRow explains
// that error instead.
func (t *table) parseRow(cells []string, text []byte, wrong *csv.ParseError) (*item, error) {
	if wrong != nil {
		return nil, fmt.Errorf("the quotation mark at character %d is in the middle of a text: double it, and put the text into quotation marks", wrong.Column)
	}
	i, err := t.parseCells(cells, false)
	if spaced := t.spacedCells(cells, text); err == nil && spaced != nil {
		// Spaces around the file's name or path may be part of it, so parse the row a second time with them. If the
		// columns then contradict each other, the spaces were only padding, and the second result stays nil.
		i.spaced, _ = t.parseCells(spaced, true)
	}
	return i, err
}

// parseCells reads the cells of a row. With spaced, names and paths keep the spaces at their ends.
func (t *table) parseCells(cells []string, spaced bool) (*item, error) {
	l := &line{row: row{dumped: t.dumped}}
	for i, cell := range cells {
		if trimmed := strings.TrimSpace(cell); !spaced || trimmed == "" {
			cell = trimmed
		}
		switch {
		case cell == "":
			continue
		case i >= len(t.columns) && t.typed != nil:
			return nil, fmt.Errorf("column %d has a value, but no title: give it one, or empty the cell", i+1)
		case i >= len(t.columns):
			return nil, fmt.Errorf("the row has %d columns and the header %d: put a text with the separator %q into quotation marks", len(cells), len(t.columns), t.separator)
		case t.columns[i].set == nil && t.keys[i] == "":
			continue
		case !utf8.ValidString(cell):
			return nil, fmt.Errorf("column %s: %q is not in UTF-8: save the table in that encoding", t.titles[i], cell)
		}
		if err := t.setCell(l, i, cell); err != nil {
			return nil, fmt.Errorf("column %s: %w", t.titles[i], err)
		}
	}
	if t.decimal && len(l.Adler32) > 1 && strings.Trim(l.Adler32, "0123456789") == "" && l.Adler32[0] != '0' {
		return nil, fmt.Errorf("the checksum %q is ambiguous, because an earlier row has one in decimal digits: write all in hexadecimal ones", l.Adler32)
	}
	if err := l.checkTotals(); err != nil {
		return nil, err
	}
	return t.buildItem(l)
}

var totalsLabel = regexp.MustCompile(`^(?i:(?:grand |sub)?totals?|sum):?$`)

// checkTotals refuses a spreadsheet's row of totals. Such a row has only a label and a size, so the importer would
// otherwise take it for a file with the default scope and RSE (--scope, --rse).
func (l *line) checkTotals() error {
	label := l.Name + l.Path
	if l.Bytes == "" || l.Scope != "" || l.DID != "" || l.RSE != "" || l.Adler32 != "" || l.MD5 != "" || !totalsLabel.MatchString(label) {
		return nil
	}
	return fmt.Errorf("%q looks like a row of totals: delete the row, or write ./%[1]s if it is a file", label)
}

// setCell parses one cell, and stores its value in l.
func (t *table) setCell(l *line, column int, cell string) error {
	if t.typed != nil {
		if err := checkCell(t.typed[column], t.columns[column].kind); err != nil {
			return err
		}
	}
	if key := t.keys[column]; key != "" {
		value, err := parseMetaCell(key, cell, t.separator == ';')
		if err != nil {
			return err
		}
		if _, isText := value.(string); !isText && t.typed != nil && t.typed[column].Kind == workbook.Text {
			value = cell
		}
		l.setMeta(key, value)
	}
	if t.columns[column].set == nil {
		return nil
	}
	err := t.columns[column].set(l, cell)
	t.decimal = t.decimal || errors.Is(err, errDecimal)
	return err
}
