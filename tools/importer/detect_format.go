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
	*listing.Naming
	scope, rse string
	// ignored is called with the table columns that the importer does not recognize.
	ignored func(Ignored)
	// onlySource is set if the import has no other list, to which a renaming could apply.
	onlySource bool
	// warn reports something about a line that does not keep it from being imported.
	warn func(line int, text string)
}

// textEntry wraps one line or JSON object of the input as an entry, which can be parsed later.
func (o parseOptions) textEntry(at itemPosition, text []byte) entry {
	return entry{itemPosition: at, length: len(text), read: func() (*item, error) { return o.parseLine(text) }}
}

// listReader reads a list in one format, and calls visit for each entry. Its errors begin with the
// list's name and a position in it.
type listReader func(name string, from io.Reader, visit func(entry) error) error

// readList detects the format of a list, and calls visit for each entry.
func (o parseOptions) readList(name string, from io.Reader, visit func(entry) error) error {
	text := bufio.NewReaderSize(from, listing.HeadLength)
	for {
		// Wait for at least one more byte of input.
		_, err := text.Peek(text.Buffered() + 1)
		head, _ := text.Peek(text.Buffered())
		read, known := o.detectObjects(bytes.TrimSpace(head), err != nil)
		switch {
		case read != nil: // its next read returns any error again
		case known && hasLine(head) && o.IsRecord(string(head)):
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

// detectFormat returns the reader for a list that begins with head, and is no JSON array. If the list has no known
// format, the reader only returns an error.
func (o parseOptions) detectFormat(head []byte) listReader {
	h, form := o.FindHeader(string(head)), listing.FindForm(head)
	switch {
	case h == nil, len(head) == listing.HeadLength && !hasLine(head):
		return o.eachLine
	case form.Name == listing.Hashdeep && len(o.Meta)+len(o.Renamings) == 0: // the flags are for a table
		return o.newListingReader(form, head)
	case h.Known >= listing.MinKnownColumns:
		return o.newTableReader(h)
	case form.Begins(head) && !listing.NumberedHeader.Match(head):
		return o.newListingReader(form, head)
	case h.Known > 0 && !h.IsComment():
		return o.newTableReader(h) // fails with an error that names the missing column
	case form.Name == "" && o.scope != "" && o.rse != "" && arePaths(head):
		return o.newListingReader(form, head)
	}
	return func(name string, _ io.Reader, _ func(entry) error) error {
		return fmt.Errorf("%s:%d: %w. A table needs a header, and commas, semicolons, tabs or | between its columns. "+
			"A list of bare paths needs --scope and --rse, and ./ before a path with a separator", name, h.Line, unknownTitles(h.Titles))
	}
}

// rootedPath matches the beginning of a line that can only be a path or a URL.
var rootedPath = regexp.MustCompile(`^"?(\.?/|[A-Za-z0-9]+:/)`)

// numberBetweenSeparators matches a line that has a cell with only a number, such as a size or a checksum.
var numberBetweenSeparators = regexp.MustCompile(`(^|[,;|]) *"?([0-9][0-9.]*|[0-9a-fA-F]{32,})"? *([,;|]|$)`)

// arePaths reports whether the first lines of a list are bare paths. A path may have a separator too, so they are
// rows of a table only if one has a number as a cell, one is unlike a path, and most lines from there on have a separator.
func arePaths(head []byte) bool {
	lines := strings.FieldsFunc(string(head), func(r rune) bool { return r == '\n' || r == '\r' })
	lines = lines[:min(len(lines), listing.MaxRowsToHeader)]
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
		if !rootedPath.MatchString(line) && !listing.HasExtension(line) && 2*separated > len(lines)-n && (separated > 1 || n == 0) {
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
		return o.eachObject, true
	}
	return nil, true
}

// hasLine reports whether a line break ends the first line of a text that is not empty.
func hasLine(text []byte) bool { return bytes.IndexByte(bytes.TrimLeft(text, "\r\n"), '\n') >= 0 }

// eachObject calls visit for JSON objects that take several lines each, or that are in an array.
func (o parseOptions) eachObject(name string, from io.Reader, visit func(entry) error) error {
	return listing.EachObject(name, from, func(obj *listing.Object) error {
		return visit(o.textEntry(itemPosition{number: obj.Number, object: true}, obj.Text))
	})
}

// eachLine calls visit for each non-blank line of an input list, in which a line is a JSON object or a row of a
// replica dump.
func (o parseOptions) eachLine(name string, from io.Reader, visit func(entry) error) error {
	return dump.EachLine(name, from, func(number int, line []byte) error {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			return nil
		}
		return visit(o.textEntry(itemPosition{number: number}, line))
	})
}
