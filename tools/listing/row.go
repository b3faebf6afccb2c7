package listing

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/dump"
)

// Row is an entry as a storage check needs it. A file that the check misses counts as lost, so a row keeps each
// reading of its path. A row without a path is a remark, or is refused.
type Row struct {
	Entry
	// Line counts from 1. If IsObject is set, it counts JSON objects.
	Line     int
	IsObject bool
	// Fallback is the place according to a second column, such as name beside url. It counts if Path is "".
	Fallback Location
	// Maybe has further paths that a remark or a refused row may mean.
	Maybe []string
	// Origin is the server of the row's URL, in whichever column, or the bucket of an inventory, or "".
	Origin string
	// RSE is the cell of a table's column for the RSE, or "".
	RSE string
	// IsUnlabelled is set if only its length says that Adler32 is one. A CRC-32 has 8 digits too.
	IsUnlabelled bool
}

// refuse records the first reason why the row may describe another file than it seems to.
func (r *Row) refuse(cause error) { r.Refusal = cmp.Or(r.Refusal, cause) }

// MayBeMisread reports whether a table's cell with exactly this path can yield it only as Location.Written. URLs are
// not considered.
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
	// Warn is called for a line with something that is not compared. The text has no values of cells, so it is the
	// same for all lines with that cause.
	Warn func(line int, text string)
}

var (
	beginXML  = regexp.MustCompile(`^\s*<(\?xml|dump[\s>])`)
	beginJSON = regexp.MustCompile(`^\s*(\[\s*)?\{\s*"|^\s*\[\s*\]\s*$`)
)

// ReadRows visits the rows of a listing in any form. An error begins with the name of the listing.
func (n *Naming) ReadRows(name string, from io.Reader, to Visitor) error {
	text := bufio.NewReaderSize(from, HeadLength)
	head, err := text.Peek(HeadLength)
	if err != nil && err != io.EOF { //nolint:errorlint // a reader returns io.EOF itself
		return fmt.Errorf("%s: %w", name, err)
	}
	if beginJSON.Match(head) {
		return n.readObjectRows(name, text, to)
	}

	form, header := FindForm(head), n.FindHeader(string(head))
	isTable := header != nil && header.listsFiles(string(head), form)
	if err := n.checkColumns(header, isTable); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}

	switch {
	case beginXML.Match(head):
		return readSynCat(name, text, to.Row)
	case isTable:
		return n.readTableRows(name, text, header, to)
	}
	return dump.EachLine(name, text, func(number int, line []byte) error { return form.visitLine(number, string(line), to) })
}

// checkColumns returns an error if --column names a column that the listing lacks, or leaves none for the path.
// header may be nil.
func (n *Naming) checkColumns(header *Header, isTable bool) error {
	header = cmp.Or(header, &Header{})
	header.MarkUsed()
	if err := n.CheckUsed(header.Titles); err != nil {
		return err
	}

	if len(n.Renamings) > 0 && !isTable {
		return fmt.Errorf("--column leaves the table without a column for the path: the titles are %s. Choose one with --column 'TITLE=path'",
			ListTitles(header.Titles))
	}
	return nil
}

// visitLine visits a line of a listing without titles.
func (f Form) visitLine(number int, line string, to Visitor) error {
	e, err := f.Parse(line)
	row := Row{Entry: e, Line: number, Origin: cmp.Or(e.bucket, e.Server())}

	switch {
	case err != nil && f.countCells(line) == f.width:
		row.refuse(errors.New(byPosition + "the second column is not a number of bytes" + adviceHeader))
	case err != nil:
		return err
	case e.Path == "":
		return nil
	}

	if row.Refusal != nil {
		cells := splitRow(line, f.separator)
		row.Maybe = listReadings(&cells, f.separator)
	}
	if f.separator != 0 && e.Sized && e.Unusable {
		to.Warn(number, byPosition+"the fourth column is not an Adler-32, MD5 or SHA-256")
	}
	if e.hasFurtherColumns {
		to.Warn(number, byPosition+"the columns after the fourth are not compared")
	}
	return to.Row(row)
}
