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
	cells []string // nil if the row is no valid CSV
	text  []byte   // the row as it is written, with the empty lines before it; valid until the next row is read
	// refusal is the reason why the row is no valid CSV, or nil.
	refusal error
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

// newRowReader returns a function that reads the next row, beginning with the header. After an error, the row
// has only its line.
func (t *table) newRowReader(from io.Reader) func() (*textRow, error) {
	limited := &boundedReader{from: from}
	recorded := &recordingReader{from: limited}
	rows, line := t.newCSVReader(recorded), 1
	return func() (*textRow, error) {
		limited.left = maxEntry
		cells, err := rows.Read()
		r := &textRow{text: recorded.takeUntil(rows.InputOffset())}
		switch wrong, isMalformed := errors.AsType[*csv.ParseError](err); {
		case err == nil:
			line, _ = rows.FieldPos(0)
			r.cells = cells
		case !isMalformed:
		case wrong.Line > wrong.StartLine:
			// The reader has consumed the following rows too, so stop the import.
			line, err = wrong.StartLine, errors.New("the quotation mark that begins a text in this row is not closed")
		default:
			line, err = wrong.StartLine, nil
			r.refusal = fmt.Errorf("the quotation mark at character %d is in the middle of a text: double it, and put the text into quotation marks", wrong.Column)
		}
		r.line = t.line + line - 1
		return r, err
	}
}

// eachRow parses the table's rows and calls visit for each.
func (t *table) eachRow(name string, from *bufio.Reader, visit func(entry) error) error {
	if err := t.checkHeader(name); err != nil {
		return err
	}
	_, _ = from.Discard(t.offset) // cannot fail: these bytes are already buffered
	read := t.newRowReader(from)
	for {
		r, err := read()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("%s:%d: %w", name, r.line, err)
		case r.refusal == nil && t.isEmpty(r.cells):
			continue
		}
		e := entry{itemPosition: itemPosition{number: r.line}, length: len(r.text), read: func() (*item, error) { return t.parseTextRow(r) }}
		if err := t.visitRow(name, e, r.cells, visit); err != nil {
			return err
		}
	}
}

// parseTextRow checks the shape of a row, and parses it.
func (t *table) parseTextRow(r *textRow) (*item, error) {
	if r.refusal != nil {
		return nil, r.refusal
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
