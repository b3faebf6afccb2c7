package listing

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/units"
)

const (
	// HeadLength is the number of leading bytes in which a list's header must lie, and from which its form is detected.
	HeadLength = 64 << 10
	// MaxRowsToHeader is the number of rows, without comments, among which the header must be.
	MaxRowsToHeader = 20
	// MinKnownColumns is the number of columns that an import must store, including that of the names.
	MinKnownColumns = 2
)

// HeaderSearch chooses the header among the first rows of a text or a sheet. Each row is read as if it were one.
type HeaderSearch struct {
	// Best has the most columns that the import would store, or else the most words. A wider row with a title for the
	// size replaces it. It is nil until the search has seen a row.
	Best *Header

	firstRow int
}

// Consider reports whether the search is over. Only a header with a name and a size ends it early, because a form
// above a table often has the word "name" too.
func (s *HeaderSearch) Consider(h *Header) (found bool) {
	if (h.IsDump && s.firstRow > 0) || s.Best.hasRow(h) {
		return false // a row below a header can look like a dump or a header by chance
	}
	if s.firstRow == 0 && !h.IsComment() && countCells(h.Titles, ^emptyCell) > 1 {
		s.firstRow = h.Line
	}

	hasSize := h.Find(Size) >= 0
	found = h.Known > 0 && hasSize
	switch {
	case found, s.Best == nil:
	case h.Known < MinKnownColumns && h.IsComment():
		return false
	case hasSize && h.Width > s.Best.Width:
	case cmp.Or(h.compareKnown(s.Best), countCells(h.Titles, wordCell|fileCell)-countCells(s.Best.Titles, wordCell|fileCell)) <= 0:
		return false
	}

	s.Best, h.FirstRow = h, s.firstRow
	return found
}

func (h *Header) compareKnown(other *Header) int {
	return cmp.Or(h.Known-other.Known, h.countMeasures()-other.countMeasures())
}

// hasRow reports whether h is a usable header, under which a later row fits and has a name that is no title.
func (h *Header) hasRow(row *Header) bool {
	if h == nil || h.Known < MinKnownColumns || h.IsComment() {
		return false
	}
	return row.Width <= h.Width && row.Width > h.Names && !row.Columns[h.Names].Meaning.isStored()
}

// FindHeader returns the line at the beginning of a text that is most like a header. It returns nil if the text is
// empty, or has only remarks above JSON lines or a replica dump.
func (n *Naming) FindHeader(head string) *Header {
	var search HeaderSearch
	end, number, rows := 0, 0, 0
	for line := range strings.Lines(head) {
		rest := head[end:]
		end, number = end+len(line), number+1

		text := strings.TrimSpace(line)
		if text == "" {
			continue
		}
		if search.firstRow == 0 && (n.IsRecord(line) || (text[0] == '#' && n.IsRecord(head[end:]))) {
			return nil
		}
		if text[0] != '#' {
			rows++
		}

		h := n.headerAt(rest)
		h.Line = number
		if search.Consider(h) || rows == MaxRowsToHeader {
			break
		}
	}
	return search.Best
}

// headerAt returns the header in the first row of a text, with the separator that fits best.
func (n *Naming) headerAt(text string) *Header {
	line := firstLine(text)
	best := n.HeaderOf([]string{line}, ',')
	for _, separator := range Separators {
		row := splitRow(text, separator)
		if row.Fault != nil {
			continue
		}

		h := n.HeaderOf(row.Cells, separator)
		h.IsPadded = h.IsPadded || strings.Contains(line, string(separator)+" ")
		if cmp.Or(h.Known-best.Known, len(h.Titles)-len(best.Titles)) > 0 {
			best = h
		}
	}
	return best
}

// dumpTitles are the titles that a replica dump would have, also after a spreadsheet has saved it.
var dumpTitles = []string{"RSE", "scope", "name", "checksum", "size", "created_at", "path", "", "state"}

// HeaderOf returns the header with the given titles, or that of a replica dump if they are a row of one.
func (n *Naming) HeaderOf(titles []string, separator rune) *Header {
	h := n.nameColumns(titles, separator)
	if !isDumpRow(titles) || (h.Known > 0 && !isState(titles[len(dumpTitles)-1])) {
		return h
	}

	assumed := make([]string, len(titles))
	copy(assumed, dumpTitles)
	h = new(Naming).nameColumns(assumed, separator) // no flag selects or renames the columns of a dump
	h.IsDump = true
	return h
}

func isDumpRow(cells []string) bool {
	state := len(dumpTitles) - 1
	if len(cells) <= state || classOf(cells[state]) == numberCell {
		return false
	}

	_, err := units.ParseFileSize(cells[4])
	return err == nil && (len(cells) == len(dumpTitles) || isState(cells[state]))
}

func isState(cell string) bool {
	_, isKnown := command.ParseReplicaState(cell)
	return isKnown && len(cell) == 1
}

// NumberedHeader matches a first line such as "gene 2020 2021", whose third column is too small for a time.
var NumberedHeader = regexp.MustCompile(`^(\s*#.*\n)*\s*[\pL _]+[\t|] *[0-9]+ *[\t|] *[1-9][0-9]{0,3} *[\t|\r\n]`)

// IsRecord reports whether the first line of a text starts a JSON object, or is a line of a replica dump.
func (n *Naming) IsRecord(text string) bool {
	line := firstLine(text)
	if strings.HasPrefix(line, "{") {
		return true
	}
	if _, err := dump.ParseReplica(line); err != nil {
		return false
	}

	// A header has the shape of such a line if its fifth title is a number.
	h := n.headerAt(line)
	return h.IsDump || (h.Known < MinKnownColumns && !NumberedHeader.MatchString(line))
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimLeft(text, "\r\n"), "\n")
	return strings.TrimSpace(line)
}

// cellClass is a set of rough types of cells. It serves to tell a header from a row.
type cellClass uint8

const (
	emptyCell  cellClass = 1 << iota // also a placeholder such as NA
	numberCell                       // also a date or a time
	fileCell                         // ends in the extension of a file name
	wordCell
)

var extension = regexp.MustCompile(`^\.[0-9]?[A-Za-z][A-Za-z0-9]{0,7}$`)

func classOf(cell string) cellClass {
	switch cell = strings.TrimSpace(cell); {
	case IsUnknown(cell):
		return emptyCell
	case strings.Trim(cell, "0123456789.,:+-<>eE ") == "" && strings.ContainsAny(cell, "0123456789"):
		return numberCell
	case extension.MatchString(path.Ext(cell)):
		return fileCell
	}
	return wordCell
}

// HasExtension reports whether a text ends like the name of a file.
func HasExtension(text string) bool { return classOf(text) == fileCell }

func countCells(cells []string, classes cellClass) (count int) {
	for _, cell := range cells {
		if classOf(cell)&classes != 0 {
			count++
		}
	}
	return count
}
