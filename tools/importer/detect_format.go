package importer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/listing"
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
	ignored   func(Ignored)
	renamings []*renaming
	// onlySource is set if the import has no other list, to which a renaming could apply.
	onlySource bool
	// strict is Config.Strict.
	strict bool
	// warn reports a doubt about a line that does not keep it from being imported.
	warn func(line int, text string)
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
		// Wait for at least one more byte of input.
		_, err := text.Peek(text.Buffered() + 1)
		head, _ := text.Peek(text.Buffered())
		read, known := o.detectObjects(bytes.TrimSpace(head), err != nil)
		switch {
		case read != nil: // its next read returns any error again
		case known && hasLine(head) && o.isEntry(head):
			read = o.eachLine
		case err == nil:
			continue
		case errors.Is(err, io.EOF), errors.Is(err, bufio.ErrBufferFull):
			read = o.detectFormat(head)
		default:
			return fmt.Errorf("%s: %w", name, err)
		}
		return read(name, text, visit)
	}
}

// searchHeader returns the line at the beginning of a list that is most like a header. It returns nil if the list
// is empty, or has only remarks above JSON lines or a replica dump.
func (o parseOptions) searchHeader(head []byte) *table {
	var search headerSearch
	end, number, rows := 0, 0, 0
	for line := range bytes.Lines(head) {
		offset := end
		end, number = end+len(line), number+1
		switch text := bytes.TrimSpace(line); {
		case len(text) == 0:
			continue
		case search.firstRow == 0 && (o.isEntry(line) || text[0] == '#' && o.isEntry(head[end:])):
			return nil
		case text[0] != '#':
			rows++
		}
		t := o.tableAt(head[offset:])
		t.offset, t.line = offset, number
		if search.considerRow(t) || rows == headLines {
			break
		}
	}
	return search.best
}

// detectFormat returns the reader for a list that begins with head, and is no JSON array. If the list has no known
// format, the reader only returns an error.
func (o parseOptions) detectFormat(head []byte) listReader {
	t, form := o.searchHeader(head), listing.FindForm(head)
	switch {
	case t == nil, len(head) == headLength && !hasLine(head):
		return o.eachLine
	case form.Name == listing.Hashdeep && len(o.meta)+len(o.renamings) == 0: // the flags are for a table
		return o.newListingReader(form, head)
	case t.known >= minKnownColumns:
		return t.eachRow
	case t.findColumn(columnSize) >= 0 && t.withSpareTitle().known >= minKnownColumns:
		return t.withSpareTitle().eachRow // quoted titles also look like a line of an S3 inventory
	case form.Begins(head) && !numberedHeader.Match(head):
		return o.newListingReader(form, head)
	case t.withSpareTitle().known >= minKnownColumns:
		return t.withSpareTitle().eachRow
	case t.known > 0 && !t.isComment():
		return t.eachRow // fails with an error that names the missing column
	case form.Name == "" && o.scope != "" && o.rse != "" && arePaths(head):
		return o.newListingReader(form, head)
	}
	return func(name string, _ *bufio.Reader, _ func(entry) error) error {
		return fmt.Errorf("%s:%d: %w. A table needs a header, and commas, semicolons, tabs or | between its columns. "+
			"A list of bare paths needs --scope and --rse, and ./ before a path with a separator", name, t.line, unknownTitles(t.titles))
	}
}

// numberedHeader matches a first line such as "gene 2020 2021", whose third column is too small for a time.
var numberedHeader = regexp.MustCompile(`^(\s*#.*\n)*\s*[\pL _]+[\t|] *[0-9]+ *[\t|] *[1-9][0-9]{0,3} *[\t|\r\n]`)

// rootedPath matches the beginning of a line that can only be a path or a URL.
var rootedPath = regexp.MustCompile(`^"?(\.?/|[a-z0-9]+://)`)

// numberBetweenSeparators matches a line that has a cell with only a number, such as a size or a checksum.
var numberBetweenSeparators = regexp.MustCompile(`(^|[,;|]) *"?([0-9][0-9.]*|[0-9a-fA-F]{32,})"? *([,;|]|$)`)

// arePaths reports whether the first lines of a list are bare paths. A path may have a separator too, so they are
// rows of a table only if one has a number as a cell, one is unlike a path, and most lines from there on have a separator.
func arePaths(head []byte) bool {
	lines := strings.FieldsFunc(string(head), func(r rune) bool { return r == '\n' || r == '\r' })
	lines = lines[:min(len(lines), headLines)]
	if strings.ContainsAny(strings.Join(lines, ""), "\t{") {
		return false
	}
	if !slices.ContainsFunc(lines, numberBetweenSeparators.MatchString) {
		return true
	}
	separated := 0
	for n, line := range slices.Backward(lines) {
		if !strings.ContainsAny(line, listing.Separators) {
			continue
		}
		separated++
		if !rootedPath.MatchString(line) && classOf(line) != fileCell && 2*separated > len(lines)-n && (separated > 1 || n == 0) {
			return false
		}
	}
	return true
}

// detectObjects returns the reader for a list that begins with a JSON array or a multi-line JSON
// object, and nil for any other list. known is false if more input is needed to decide.
func (o parseOptions) detectObjects(start []byte, complete bool) (read listReader, known bool) {
	if len(start) == 0 || start[0] != '{' && start[0] != '[' {
		return nil, true
	}
	rest := bytes.TrimLeft(start[1:], " \t\r\n")
	if len(rest) == 0 {
		return nil, complete
	}
	space := start[1 : len(start)-len(rest)]
	if start[0] == '[' && (rest[0] == '{' || rest[0] == ']') || start[0] == '{' && bytes.IndexByte(space, '\n') >= 0 {
		return objectList{parseOptions: o, inArray: start[0] == '['}.eachObject, true
	}
	return nil, true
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
func (o parseOptions) isEntry(text []byte) bool {
	line, _ := firstLine(text)
	if len(line) > 0 && line[0] == '{' {
		return true
	}
	if _, err := dump.ParseReplica(string(line)); err != nil {
		return false
	}
	// A header has the shape of such a row if its fifth title is a number.
	t := o.tableAt(line)
	return t.dumped || t.known < minKnownColumns && !numberedHeader.Match(line)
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
