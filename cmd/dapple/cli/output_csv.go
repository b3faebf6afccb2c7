package cli

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"iter"
	"regexp"
)

// printCSV prints items for spreadsheets: a heading with the keys of their JSON, and a line for each.
func printCSV[T any](s *Streams, items iter.Seq2[T, error]) error {
	w, heading := csv.NewWriter(s.Out), false
	for item, err := range items {
		if err != nil {
			return err
		}
		keys, cells, err := csvCells(item)
		if err != nil {
			return err
		}
		if !heading {
			heading = true
			_ = w.Write(keys) // w.Error reports a failed write after the flush
		}
		_ = w.Write(cells)
	}
	w.Flush()
	return w.Error()
}

// csvCells returns the keys and values of an item, in the order of its JSON.
func csvCells(item any) (keys, cells []string, err error) {
	object, err := json.Marshal(item)
	if err != nil {
		return nil, nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(object))
	decoder.UseNumber()
	if _, err := decoder.Token(); err != nil {
		return nil, nil, err
	}
	for decoder.More() {
		key, err := decoder.Token()
		if err != nil {
			return nil, nil, err
		}
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return nil, nil, err
		}
		keys, cells = append(keys, key.(string)), append(cells, csvCell(value))
	}
	return keys, cells, nil
}

// csvCell formats a JSON value as a CSV cell. Names are untrusted, so it escapes control characters and
// puts an apostrophe before text that a spreadsheet would run as a formula. It does the same after a
// semicolon, where some spreadsheets begin a new cell.
func csvCell(value json.RawMessage) string {
	var text string
	switch {
	case string(value) == "null":
		return ""
	case json.Unmarshal(value, &text) != nil:
		return EscapeControls(string(value))
	}
	return formulaStart.ReplaceAllString(EscapeControls(text), "$1'$2")
}

var formulaStart = regexp.MustCompile(`(^|;)([ "]*[=+@-])`)
