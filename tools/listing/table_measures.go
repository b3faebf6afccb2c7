package listing

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// hasSize reports whether a row has a usable size.
func (t *table) hasSize(row cells) bool {
	return slices.ContainsFunc(t.sizes, func(column int) bool {
		_, err := units.ParseFileSize(row.at(column).value)
		return err == nil
	})
}

// hasChecksum reports whether a row has the digits of a checksum where one belongs.
func (t *table) hasChecksum(row cells) bool {
	return slices.ContainsFunc(t.checksums, func(c checksumColumn) bool { return onlyChecksum.MatchString(row.at(c.at).value) })
}

// describesFile reports whether a row has a size or a checksum, or a placeholder for one.
func (t *table) describesFile(row cells) bool {
	if t.hasSize(row) || t.hasChecksum(row) {
		return true
	}

	isPlaceholder := func(column int) bool { return row.at(column).value != "" && IsUnknown(row.at(column).value) }
	return slices.ContainsFunc(t.sizes, isPlaceholder)
}

// readMeasures sets the size and the checksums of an entry, and reports the cells that it cannot use.
func (t *table) readMeasures(e *Entry, l *tableLine) {
	beyondHeader := l.values()[min(len(l.cells), len(t.titles)):]
	if slices.ContainsFunc(beyondHeader, HasText) && !t.hasUsualOrder {
		l.doubt("rows with more cells than the header are not compared: put a text with the separator into quotation marks")
		e.Unusable = true
		return
	}

	for _, column := range t.sizes {
		t.readSize(e, l, column)
	}
	for _, column := range t.checksums {
		t.readChecksum(e, l, column)
	}
	t.doubtOtherCells(l)
}

func (t *table) readSize(e *Entry, l *tableLine, column int) {
	switch size, err := units.ParseFileSize(l.at(column).value); {
	case err != nil:
		l.doubt(t.describeCells(column) + " that are not an exact size, and are not compared")
		e.Unusable = true
	case !e.Sized:
		e.Bytes, e.Sized = size, true
	case e.Bytes != size:
		t.doubtContradiction(l, column)
	}
}

func (t *table) readChecksum(e *Entry, l *tableLine, column checksumColumn) {
	text := l.at(column.at).value
	if IsUnknown(text) {
		return
	}

	sum := t.parseChecksum(e, l.cells, column)
	if sum.Adler32+sum.MD5+sum.SHA256 == "" {
		l.doubt(t.describeCells(column.at) + " that are not an Adler-32, MD5 or SHA-256 as its title says, and are not compared")
		e.Unusable = true
		return
	}

	if !e.addChecksums(&sum) {
		t.doubtContradiction(l, column.at)
	}
}

func (t *table) doubtContradiction(l *tableLine, column int) {
	l.doubt(t.describe(column) + " contradicts an earlier " + t.columnWord() + ", and is not compared")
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

// parseChecksum returns an entry with only the checksum in a cell, or with none. file has the row's size.
func (t *table) parseChecksum(file *Entry, row cells, column checksumColumn) (sum Entry) {
	text, title := row.at(column.at).value, t.title(column.at)
	if column.mayBeOther {
		labelled := column.algorithms.Label(t.titles, column.at, func(n int) string { return row.at(n).value })
		if other, _ := labelled.OtherAlgorithm(); other != "" {
			return Entry{}
		}
	}

	if sum = parseTitledChecksum(file, column.meaning, text); sum != (Entry{}) {
		return sum
	}

	hasUsualPlace := t.hasUsualOrder && column.at == checksumPosition
	isCalledChecksum := title == "" || sumTitle.MatchString(title)
	if hasUsualPlace && (isCalledChecksum || onlyChecksum.MatchString(text)) {
		sum.setChecksum("", text)
	}
	return sum
}

// parseTitledChecksum reads a cell as the import does under a title with this meaning.
func parseTitledChecksum(file *Entry, meaning Meaning, text string) Entry {
	kind := KindMD5
	switch sha256 := ParseSHA256(text); {
	case meaning == NoMeaning:
		return Entry{}
	case meaning == SHA256, meaning == Checksum && sha256 != "":
		return Entry{SHA256: sha256}
	case meaning == Checksum:
		kind = ""
	}

	adler32, md5, err := ParseChecksum(kind, text)
	if err == nil && file.Sized {
		err = CheckShortAdler32(adler32, file.Bytes)
	}
	if err != nil {
		return Entry{}
	}

	var sum Entry
	sum.setChecksum("", FullAdler32(adler32)+md5)
	return sum
}

// doubtOtherCells reports values without a title, and values under the title of a time that are not one.
func (t *table) doubtOtherCells(l *tableLine) {
	for n, c := range l.cells {
		isUntitled := slices.Contains(t.unused, n) || (n >= len(t.titles) && !t.isChecksum(n))
		switch {
		case IsUnknown(c.value):
		case isUntitled && t.hasUsualOrder && n == timePosition && looksLikeTime(c.value):
		case isUntitled:
			l.doubt(t.describe(n) + " has no title, and is not compared")
		case slices.Contains(t.times, n) && !looksLikeTime(c.value):
			l.doubt(t.describeCells(n) + " that are not times, and is not compared")
		}
	}
}
