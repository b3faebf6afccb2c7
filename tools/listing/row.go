package listing

import (
	"io"
	"strings"
)

// Row is an entry as a storage check needs it. A file that the check misses counts as lost, so a row keeps each
// reading of its path.
type Row struct {
	Entry
	// Written is another possible reading of Path, or "". It may have the spaces, quotation marks or escapes of the
	// cell. If Path is "", the row is probably a remark, and Written is the file that it would otherwise name.
	Written string
	// Literal is the path that the row would have without its header, if that is another one.
	Literal string
	// Fallback is the place according to a second column, such as name beside url. It is empty if there is none.
	// It counts if Path and Written are both "".
	Fallback Place
	// Host is the host of the row's URL, in a form that is the same for all its spellings, or "".
	Host string
}

// Place holds the readings of a cell with a path, as Row has them.
type Place struct{ Path, Written, Literal string }

// MayBeMisread reports whether a table's cell with exactly this path can yield it only as Row.Written. Escapes in
// URLs are not considered.
func MayBeMisread(path string) bool {
	const longestLabel = len("grand totals bytes:")
	if len(path) <= longestLabel && IsTotalsLabel(path) {
		return true
	}
	return strings.TrimSpace(path) != path || strings.HasPrefix(path, `"`)
}

// Visitor receives the content of a listing.
type Visitor struct {
	Row func(Row) error
	// Doubt is called for a line with something that is not understood. The text has no values of cells, so it is the
	// same for all lines with that cause.
	Doubt func(line int, text string)
}

// ReadRows is like Read, but also reads a table by the titles of its header and JSON objects by their keys, and keeps
// a row with an unusable cell.
func ReadRows(name string, from io.Reader, to Visitor) error {
	text, head, err := peekHead(name, from)
	if err != nil {
		return err
	}

	if beginXML.Match(head) { // XML declares its encoding, and its reader checks that
		return withName(name, readSynCat(text, to.Row))
	}

	checked := &encodingCheck{from: text, doubt: to.Doubt}
	if beginJSON.Match(head) {
		return withName(name, readObjectRows(checked, head, to))
	}

	form := FindForm(head)
	if t := findTable(string(head), form); t != nil {
		return t.read(name, checked, to)
	}
	return form.readRows(name, checked, form.countColumns(string(head)), to)
}
