package importer

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/importer/workbook"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// Ignored names the columns of a table that the importer does not recognize.
type Ignored struct {
	Source  string
	Line    int // line number of the header
	Columns []string
}

// table reads rows under a header line, whose titles say what the columns mean.
type table struct {
	offset, line int // byte offset and line number of the header in the input
	separator    rune
	titles       []string
	// columns has the parser of each column. For an ignored column, the function set is nil.
	columns []column
	// keys has the metadata key of each column, or "" if the column is not stored as metadata.
	keys []string
	// renamed has the entry of Config.Columns for each column, or nil.
	renamed []*renaming
	// known counts the columns that are stored, or is 0 if none has the name. width counts the columns up to the
	// last title.
	known, width int
	// firstRow is the first line with several cells, which may be above the header.
	firstRow int
	// algorithms has, for each column with checksums, the columns that may name their algorithm.
	algorithms []listing.AlgorithmColumns
	// urlColumn is the result of findURLColumn.
	urlColumn int
	// keysError describes the keys that are repeated or invalid, and invalid lists the columns of the latter.
	keysError error
	invalid   []int
	// noSize is the error for new files if the table has no column for the size.
	noSize error
	parseOptions
	// dumped is set if the table is one of Rucio's replica dumps.
	dumped bool
	// padded is set if the header has spaces around its titles. Spaces around cells are then
	// padding too.
	padded bool
	// typed holds the cells of the current row with their spreadsheet types, such as text or number. It is nil
	// unless the table is a sheet of a workbook.
	typed []workbook.Cell
}

// dumpTitles are the column titles assumed for one of Rucio's replica dumps, which has no header line. They also
// apply to a dump that was saved from a spreadsheet.
var dumpTitles = []string{"RSE", "scope", "name", "checksum", "size", "created_at", "path", "", "state"}

func isDumpRow(cells []string) bool {
	if last := len(dumpTitles) - 1; len(cells) <= last || classOf(cells[last]) == numberCell || len(cells) > last+1 && !isState(cells[last]) {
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
	titles := make([]string, width)
	copy(titles, dumpTitles)
	t := parseOptions{}.tableOf(titles, separator) // no flag selects or renames the columns of a dump
	t.parseOptions, t.dumped = o, true
	return t
}

// isEmpty reports whether a row holds no data: it is blank, a border line of the table, or a copy
// of the header.
func (t *table) isEmpty(cells []string) bool {
	return listing.IsDecoration(cells, t.separator) || t.repeatsHeader(cells)
}

// parseRow parses the cells of the row in a line. text is the row as it is written, or nil for a sheet.
func (t *table) parseRow(line int, cells []string, text []byte) (*item, error) {
	if t.losesCell(cells) {
		return nil, t.keysError
	}
	calledSHA256, err := t.checkAlgorithms(cells)
	if err != nil {
		return nil, err
	}
	i, err := t.parseCells(cells, false)
	if err != nil {
		return nil, err
	}
	i.calledSHA256 = calledSHA256
	if t.urlColumn >= 0 {
		i.url, i.urlIsMeta = cellAt(cells, t.urlColumn), t.keys[t.urlColumn] != ""
	}
	if n := t.findColumn(columnSHA256); n >= 0 {
		if err := i.setSHA256(cellAt(cells, n), t.keys[n] != ""); err != nil {
			return nil, err
		}
	}
	if !t.dumped {
		t.warnOfCells(line, cells)
	}
	i.unsized = cmp.Or(t.noSize, i.unsized)
	if spaced := t.spacedCells(cells, text); spaced != nil {
		// Spaces around the file's name or path may be part of it, so parse the row a second time with them. If the
		// columns then contradict each other, the spaces were only padding, and the second result stays nil.
		i.spaced, _ = t.parseCells(spaced, true)
	}
	return i, nil
}

func (t *table) isChecksumColumn(column int) bool {
	return t.columns[column].kind == columnChecksum || t.columns[column].kind == columnSHA256
}

// checkAlgorithms refuses a checksum of another algorithm in a row, and reports whether a checksum is called a SHA-256.
func (t *table) checkAlgorithms(cells []string) (calledSHA256 bool, err error) {
	for n := range t.columns {
		if !t.isChecksumColumn(n) {
			continue
		}
		sum := t.algorithms[n].Label(t.titles, n, func(n int) string { return cellAt(cells, n) })
		isCalled, err := checkAlgorithm(sum, t.renamed[n])
		if err != nil {
			return false, err
		}
		calledSHA256 = calledSHA256 || isCalled
	}
	return calledSHA256, nil
}

// parseCells reads the cells of a row. With spaced, names and paths keep the spaces at their ends.
func (t *table) parseCells(cells []string, spaced bool) (*item, error) {
	l := &line{dumped: t.dumped}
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
			return nil, t.tooManyCells(len(cells))
		case !t.isStored(i):
			continue
		case !utf8.ValidString(cell):
			return nil, fmt.Errorf("column %s: %q is not in UTF-8: save the table in that encoding", t.titles[i], cell)
		}
		if err := t.setCell(l, i, cell); err != nil {
			return nil, fmt.Errorf("column %s: %w", t.titles[i], err)
		}
	}
	if err := l.checkTotals(); err != nil {
		return nil, err
	}
	return t.buildItem(l)
}

// checkTotals refuses a spreadsheet's row of totals. Such a row has only a label and a size, so the importer would
// otherwise take it for a file with the default scope and RSE (--scope, --rse).
func (l *line) checkTotals() error {
	label := l.Name + l.Path
	if l.Bytes == "" || l.Scope != "" || l.DID != "" || l.RSE != "" || l.Adler32 != "" || l.MD5 != "" || l.sha256 != "" || !listing.IsTotalsLabel(label) {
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
		if t.typed != nil && t.typed[column].Kind == workbook.Text && !isTimeKey(key) && !failedFormula.MatchString(cell) {
			value, err = cell, nil
		}
		if err != nil {
			return err
		}
		l.setMeta(key, value)
	}
	if t.columns[column].set == nil {
		return nil
	}
	return t.columns[column].set(l, cell)
}
