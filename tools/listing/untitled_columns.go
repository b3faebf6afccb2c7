package listing

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/dump"
)

// The positions of the columns in a listing with bars or tabs, from 0.
const (
	pathPosition = iota
	sizePosition
	timePosition
	checksumPosition
)

const byPosition = "the listing has no header that is understood, so its columns are read as path, size, time and checksum, but "

// readRows visits the lines of a listing without titles. width is the result of countColumns.
func (f Form) readRows(name string, from io.Reader, width int, to Visitor) error {
	hadEntry := false
	return dump.EachLine(name, from, func(number int, text []byte) error {
		line := string(text)
		e, host, err := f.parseWithHost(line)

		cells := f.splitColumns(line)
		if len(cells) == width && hasUnusableSize(cells, err != nil, hadEntry) && !nonEntry.MatchString(line) {
			to.Doubt(number, byPosition+"the second column is not a number of bytes")
			if !slices.ContainsFunc(cells[sizePosition:], HasText) { // a remark, or a file of which nothing is known
				return to.Row(Row{Written: trimHost(cells[pathPosition])})
			}

			cells[sizePosition] = "0"
			e, host, err = f.parseWithHost(strings.Join(cells, string(f.separator)))
			e.Sized, e.Unusable = false, true
		}

		if err != nil {
			return err
		}
		if e.Path == "" {
			return nil
		}

		hadEntry = true
		for _, doubt := range f.listDoubts(&e, cells) {
			to.Doubt(number, byPosition+doubt)
		}
		return to.Row(Row{Entry: e, Host: host})
	})
}

// splitColumns returns the cells of a line, or nil if the line is blank or the format has no columns.
func (f Form) splitColumns(line string) []string {
	if f.separator == 0 || !strings.ContainsRune(line, f.separator) || isBlank(line) {
		return nil
	}
	return strings.Split(line, string(f.separator))
}

// countColumns returns the most frequent number of cells in the first lines, or -1 if the format has no columns.
func (f Form) countColumns(head string) int {
	width, lines := -1, map[int]int{}
	for line := range strings.Lines(head) {
		if count := len(f.splitColumns(line)); count > 0 {
			lines[count]++
			if lines[count] > lines[width] {
				width = count
			}
		}
	}
	return width
}

var (
	plainNumber = regexp.MustCompile(`^ *[0-9]+ *$`)
	// damagedNumber matches a cell that was meant as a size, such as -1, 1.5K or ?.
	damagedNumber = regexp.MustCompile(`^(?:-?[0-9][0-9.,'+ Ee]*[A-Za-z]{0,5}|\?+)$`)
)

// hasUnusableSize reports whether a line with the usual number of cells is an entry whose size is not a number.
// A word in that place may instead be the end of a path with a bar, or a title if no entry precedes it.
func hasUnusableSize(cells []string, isMalformed, hadEntry bool) bool {
	if plainNumber.MatchString(cells[sizePosition]) {
		return false
	}

	size := strings.TrimSpace(cells[sizePosition])
	if IsUnknown(size) || damagedNumber.MatchString(size) {
		return true
	}

	isValue := func(cell string) bool { return looksLikeTime(cell) || onlyChecksum.MatchString(cell) }
	mayBeHeader := !hadEntry && !strings.ContainsAny(cells[pathPosition], "./") && !slices.ContainsFunc(cells, isValue)
	return isMalformed && !mayBeHeader
}

// listDoubts describes the columns of an entry's line that are not understood.
func (f Form) listDoubts(e *Entry, cells []string) (doubts []string) {
	if f.separator == 0 {
		return nil
	}
	if e.Doubt != "" {
		doubts = append(doubts, e.Doubt)
	}
	if e.Unusable && e.Sized {
		doubts = append(doubts, "the fourth column is not an Adler-32, MD5 or SHA-256")
	}

	cells = cells[strings.Count(e.Path, string(f.separator)):]
	for n := checksumPosition + 1; n < len(cells); n++ {
		if !IsUnknown(strings.TrimSpace(cells[n])) {
			return append(doubts, "the columns after the fourth are not compared")
		}
	}
	return doubts
}
