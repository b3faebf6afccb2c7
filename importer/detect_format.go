package importer

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/internal/files/listing"
)

// itemPosition locates an item in a list: a line, from 1, or an object of a JSON array.
type itemPosition struct {
	number int
	object bool
}

func (p itemPosition) formatIn(source string) string {
	if p.object {
		return fmt.Sprintf("%s, object %d", source, p.number)
	}
	return fmt.Sprintf("%s:%d", source, p.number)
}

// entry is the unparsed input for one file: a line, a row of a table, or a JSON object.
type entry struct {
	itemPosition
	length int // the size of the unparsed entry, in bytes
	// read parses the entry. It returns nil if the entry describes no file.
	read func() (*item, error)
}

// parseOptions holds the options for parsing a list of files to import: the default scope and RSE, and the columns
// to import as metadata.
type parseOptions struct {
	scope, rse string
	meta       []string
	// ignored is called with the table columns that the importer does not recognize.
	ignored func(Ignored)
}

// textEntry wraps one line or JSON object of the input as an entry, which can be parsed later.
func (o parseOptions) textEntry(at itemPosition, text []byte) entry {
	return entry{itemPosition: at, length: len(text), read: func() (*item, error) { return o.parseLine(text) }}
}

// listReader reads a list in one format, and calls visit for each entry. Its errors begin with the
// list's name and a position in it.
type listReader func(name string, from *bufio.Reader, visit func(entry) error) error

const (
	// headLength is the maximum number of bytes of a list that may precede the header of a table. headLines
	// is the same limit in lines.
	headLength = 64 << 10
	headLines  = 20
	// maxEntry is the maximum length in bytes of the input that describes one file: a line, a table row or a JSON
	// object. It equals the limit for a line of a replica dump.
	maxEntry = 4 << 20
)

// readList detects the format of a list, and calls visit for each entry.
func (o parseOptions) readList(name string, from io.Reader, visit func(entry) error) error {
	text := bufio.NewReaderSize(from, headLength)
	for {
		// Wait for at least one more byte of input. A read error need not be returned here, because the next read
		// fails with it again.
		_, err := text.Peek(text.Buffered() + 1)
		head, _ := text.Peek(text.Buffered())
		if read := o.detectFormat(head, err != nil); read != nil {
			return read(name, text, visit)
		}
	}
}

// detectFormat detects the format of a list from its first bytes, head. It returns nil if it needs
// more bytes. complete is set if no more can be read.
func (o parseOptions) detectFormat(head []byte, complete bool) listReader {
	if read, known := o.detectObjects(bytes.TrimSpace(head), complete); read != nil || !known {
		return read
	}
	offset, titles := 0, 0
	// lacking is set if the first line looks like a table header that lacks required columns: it has a column for
	// file names, but no other column that the importer knows.
	var lacking *table
	for number := 1; titles < headLines; number++ {
		line, _, ended := bytes.Cut(head[offset:], []byte("\n"))
		if !ended && !complete {
			return nil
		}
		switch text := bytes.TrimSpace(line); {
		case len(text) == 0:
		case isEntry(line):
			return o.eachLine
		default:
			titles++
			if text[0] == '#' && !complete && !hasLine(head[offset+len(line):]) {
				return nil
			}
			if t := o.newTable(string(line)); t != nil && (text[0] != '#' || !isEntry(head[offset+len(line):])) {
				return t.setHeaderPosition(offset, number).eachRow
			}
			if titles == 1 && text[0] != '#' {
				lacking = o.newTableWithMinimum(string(line), 1).setHeaderPosition(offset, number)
			}
		}
		if offset += len(line) + 1; !ended {
			break
		}
	}
	head = head[:min(offset, len(head))]
	if lacking != nil && listing.FindForm(head).Name == "" {
		return lacking.eachRow // the header lacks required columns, so this reader fails with an error that names them
	}
	return o.detectListing(head)
}

// setHeaderPosition records the byte offset and line of the table's header, and returns t, which
// may be nil.
func (t *table) setHeaderPosition(offset, line int) *table {
	if t != nil {
		t.offset, t.line = offset, line
	}
	return t
}

// detectListing returns the reader for an input list that begins with neither a table header, a JSON object nor a
// row of a replica dump. Such a list is usually a storage listing.
func (o parseOptions) detectListing(head []byte) listReader {
	f := listing.FindForm(head)
	isPaths := o.scope != "" && o.rse != "" && !bytes.ContainsAny(head, "\t{")
	if f.Name != "" || isPaths {
		return o.newListingReader(f)
	}
	return o.eachLine
}

// HasHeader reports whether text begins with a table header that the importer recognizes. meta names the columns to
// import as metadata.
func HasHeader(text io.Reader, meta []string) bool {
	lines, o := bufio.NewScanner(io.LimitReader(text, headLength)), parseOptions{meta: meta}
	for titles := 0; titles < headLines && lines.Scan(); titles += min(1, len(lines.Bytes())) {
		if o.newTable(lines.Text()) != nil {
			return true
		}
	}
	return false
}

// detectObjects returns the reader for a list that begins with a JSON array or a multi-line JSON
// object, and nil for any other list. known is false if more input is needed to decide.
func (o parseOptions) detectObjects(start []byte, complete bool) (read listReader, known bool) {
	if len(start) == 0 || start[0] != '{' && start[0] != '[' {
		return nil, true
	}
	space, next := spaceAfter(start[1:])
	switch {
	case next == 0 && !complete:
		return nil, false
	case start[0] == '[' && (next == '{' || next == ']'), start[0] == '{' && bytes.IndexByte(space, '\n') >= 0:
		return objectList{parseOptions: o, inArray: start[0] == '['}.eachObject, true
	}
	return nil, true
}

// spaceAfter returns the leading white space of text, and the byte after it, or 0 if there is none.
func spaceAfter(text []byte) (space []byte, next byte) {
	rest := bytes.TrimLeft(text, " \t\r\n")
	if len(rest) > 0 {
		next = rest[0]
	}
	return text[:len(text)-len(rest)], next
}

// firstLine returns the first non-empty line of text, and whether a line break ends it.
func firstLine(text []byte) (line []byte, ended bool) {
	line, _, ended = bytes.Cut(bytes.TrimLeft(text, "\r\n"), []byte("\n"))
	return bytes.TrimSpace(line), ended
}

func hasLine(text []byte) bool {
	_, ended := firstLine(text)
	return ended
}

// isEntry reports whether the first line of text starts a JSON object, or is a row of a replica dump.
func isEntry(text []byte) bool {
	line, _ := firstLine(text)
	if len(line) > 0 && line[0] == '{' {
		return true
	}
	_, err := dump.ParseReplica(string(line))
	return err == nil
}

// eachLine calls visit for each non-blank line of an input list, in which a line is a JSON object or a row of a
// replica dump.
func (o parseOptions) eachLine(name string, from *bufio.Reader, visit func(entry) error) error {
	return dump.EachLine(name, from, func(number int, line []byte) error {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			return nil
		}
		return visit(o.textEntry(itemPosition{number: number}, line))
	})
}

// boundedReader is a reader that fails after left bytes, so that an unterminated entry cannot
// exhaust memory.
type boundedReader struct {
	from io.Reader
	left int
}

func (b *boundedReader) Read(to []byte) (int, error) {
	if b.left <= 0 {
		return 0, fmt.Errorf("this is longer than %d bytes", maxEntry)
	}
	n, err := b.from.Read(to[:min(len(to), b.left)])
	b.left -= n
	return n, err
}
