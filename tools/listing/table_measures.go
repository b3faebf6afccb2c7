package listing

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/units"
)

var errContradiction = errors.New("it contradicts an earlier one: if one of them means something else, ignore it with --column 'TITLE='")

// readMeasures sets the size and the checksums of a row. It refuses the row for a damaged value.
func (t *table) readMeasures(row *Row, cells []string, warn func(text string)) {
	fail := func(column int, err error) {
		if err != nil {
			row.Unusable = true
			row.refuse(fmt.Errorf("%s: %w", t.describe(column), err))
		}
	}

	for at, c := range t.Columns {
		switch {
		case c.Meaning != Size:
		case IsUnknown(CellAt(cells, at)):
			row.Unusable = true
			warn(t.describe(at) + " lacks sizes, which are not compared")
		default:
			fail(at, row.addSize(CellAt(cells, at)))
		}
	}

	for at, c := range t.Columns {
		if (!c.Meaning.IsChecksum() && at != t.fourth) || IsUnknown(CellAt(cells, at)) {
			continue
		}

		sum, err := t.parseChecksum(row, cells, at)
		switch {
		case err != nil:
			fail(at, err)
		case sum.Adler32+sum.MD5+sum.SHA256 == "":
			row.Unusable = true
			warn(t.describe(at) + " has values that are not an Adler-32, MD5 or SHA-256, and are not compared")
		case !row.addChecksums(&sum):
			fail(at, errContradiction)
		case sum.Adler32 != "":
			row.IsUnlabelled = at != t.fourth && !t.label(cells, at).namesAdler32()
		}
	}
}

func (e *Entry) addSize(text string) error {
	size, err := units.ParseFileSize(text)
	switch {
	case err != nil:
		return err
	case e.Sized && e.Bytes != size:
		return errContradiction
	}

	e.Bytes, e.Sized = size, true
	return nil
}

// addChecksums takes the checksums that the entry lacks from another one, and reports whether the others agree.
func (e *Entry) addChecksums(from *Entry) (agree bool) {
	agree = true
	for _, pair := range [...][2]*string{{&e.Adler32, &from.Adler32}, {&e.MD5, &from.MD5}, {&e.SHA256, &from.SHA256}} {
		earlier, found := *pair[0], *pair[1]
		if earlier != "" && found != "" && earlier != found {
			agree = false
		}
		*pair[0] = cmp.Or(earlier, found)
	}
	return agree
}

// parseChecksum returns an entry with only the checksum in a cell, or with none if it is of another algorithm.
func (t *table) parseChecksum(row *Row, cells []string, column int) (sum Entry, err error) {
	text, meaning := CellAt(cells, column), t.Columns[column].Meaning
	if other, _ := t.label(cells, column).otherAlgorithm(); other != "" || isForeignChecksum(meaning, text) {
		return sum, nil
	}
	if column == t.fourth {
		sum.setChecksum("", text)
		return sum, nil
	}
	if meaning == SHA256 {
		sum.SHA256 = ParseSHA256(text)
		return sum, nil
	}

	sum.Adler32, sum.MD5, sum.SHA256, err = ParseCell(meaning, text)
	if err == nil && row.Sized {
		err = CheckShortAdler32(sum.Adler32, row.Bytes)
	}
	sum.Adler32, sum.MD5 = strings.ToLower(FullAdler32(sum.Adler32)), strings.ToLower(sum.MD5)
	return sum, err
}
