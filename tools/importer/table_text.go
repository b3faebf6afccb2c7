package importer

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
)

// textRow is a row of a table in a text.
type textRow struct {
	line  int
	cells []string // nil if the row is not valid CSV
	text  []byte   // the row as it is written, with the empty lines before it; valid until the next row is read
}

// isOpen reports whether the input ends in the row's last cell, so that the cell may be incomplete.
func (r *textRow) isOpen() bool { return !bytes.ContainsAny(r.text[len(r.text)-1:], "\n\r\"") }

func (t *table) newCSVReader(from io.Reader) *csv.Reader {
	rows := csv.NewReader(from)
	rows.Comma, rows.FieldsPerRecord = t.separator, -1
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
	_, _ = from.Discard(t.offset) // cannot fail: these bytes are already buffered
	limited := &boundedReader{from: from}
	recorded := &recordingReader{from: limited}
	rows, line := t.newCSVReader(recorded), t.line
	for {
		limited.left = maxEntry
		cells, err := rows.Read()
		wrong, isMalformed := errors.AsType[*csv.ParseError](err)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err == nil:
			line, _ = rows.FieldPos(0)
			line += t.line - 1
		case !isMalformed:
			return fmt.Errorf("%s:%d: %w", name, line, err)
		case wrong.Line > wrong.StartLine:
			// The reader has consumed the following rows too, so stop the import.
			return fmt.Errorf("%s:%d: the quotation mark that begins a text in this row is not closed", name, t.line+wrong.StartLine-1)
		default:
			line, cells = t.line+wrong.StartLine-1, nil
		}
		r := &textRow{line: line, cells: cells, text: recorded.takeUntil(rows.InputOffset())}
		if !isMalformed && t.isEmpty(cells) {
			continue
		}
		e := entry{number: line, length: len(r.text), read: func() (*item, error) { return t.parseTextRow(r, wrong) }}
		if err := t.visitRow(name, e, cells, visit); err != nil {
			return err
		}
	}
}

// parseTextRow checks the shape of a row, and parses it. wrong is the reason why the row is not valid CSV, or nil.
func (t *table) parseTextRow(r *textRow, wrong *csv.ParseError) (*item, error) {
	if wrong != nil {
		return nil, fmt.Errorf("the quotation mark at character %d is in the middle of a text: double it, and put the text into quotation marks", wrong.Column)
	}
	if err := t.checkWidth(r); err != nil {
		return nil, err
	}
	i, err := t.parseRow(r.line, r.cells, r.text)
	if err == nil && !t.dumped {
		t.warnOfShape(r)
	}
	return i, err
}
