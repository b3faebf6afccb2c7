package listing

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// table is a header as a storage check reads it.
type table struct {
	*Header
	// path is the column that the import would take for the place of a file, and fallback the next best, or -1.
	path, fallback int
	// fourth is the column whose position and title suggest a checksum, although that title has no meaning, or -1.
	fourth int
	// isWarnedOf is set once warnOfTitles has run.
	isWarnedOf bool
}

var (
	timeTitle = regexp.MustCompile(`(?i)time|date|modif|creat`)
	sumTitle  = regexp.MustCompile(`(?i)sum|adler|md5|hash|etag|digest|sha|crc`)
)

func (h *Header) asTable() *table {
	if h.table != nil {
		return h.table
	}

	places := []int{h.Find(PFN), h.Find(Path), -1, h.Find(Name), h.Find(File)}
	if h.Separator == 0 { // in JSON, the key path is also rclone's, and so always counts
		places[0], places[1] = places[1], places[0]
	}
	if h.Find(PFN, Path) < 0 {
		places[2] = h.Find(URL)
	}
	places = append(slices.DeleteFunc(places, func(column int) bool { return column < 0 }), -1, -1)
	h.table = &table{Header: h, path: places[0], fallback: places[1], fourth: -1}

	const fourth = 3
	hasUsualOrder := hasBareQuotes(h.Separator) && places[0] == 0 && h.Find(Size) == 1 && len(h.Columns) > fourth
	if hasUsualOrder && h.isUnknownColumn(fourth) && sumTitle.MatchString(h.Titles[fourth]) && !algorithmTitle.MatchString(h.Titles[fourth]) {
		h.table.fourth = fourth
	}
	return h.table
}

// isUnknownColumn reports whether neither its title, nor the user, nor a column of checksums explains a column.
func (h *Header) isUnknownColumn(at int) bool {
	namesAlgorithm := func(c Column) bool {
		return slices.Contains(c.algorithms.own, at) || slices.Contains(c.algorithms.loose, at)
	}
	return h.Columns[at].Meaning == NoMeaning && h.Columns[at].Renamed == nil && !slices.ContainsFunc(h.Columns, namesAlgorithm)
}

// listsFiles reports whether a check reads a text as a table under this header. A comment or a file's name can look
// like a header too. form is the form that the first lines have without a header.
func (h *Header) listsFiles(head string, form Form) bool {
	isInventory := form.isInventory && strings.EqualFold(strings.Trim(h.Titles[0], "# "), "bucket") // its paths have escapes
	switch {
	case h.Known == 0, h.IsDump, h.asTable().path < 0:
		return false
	case slices.ContainsFunc(h.Columns, func(c Column) bool { return c.Renamed != nil }):
		return true
	case h.countMeasures() == 0, form.Name == Hashdeep, isInventory:
		return false
	}

	lines, separated := 0, 0
	for _, line := range slices.Collect(strings.Lines(head))[h.Line:] {
		if nonEntry.MatchString(line) {
			continue
		}

		lines++
		if cells := splitRow(line, h.Separator).Cells; len(cells) > 1 {
			if h.describesFile(cells) {
				return true
			}
			separated++
		}
	}
	return !h.IsComment() && 2*separated >= lines
}

// warnOfTitles warns of the columns that are not understood, once.
func (t *table) warnOfTitles(warn func(text string)) {
	for at := 0; at < len(t.Titles) && !t.isWarnedOf; at++ {
		if title := t.Titles[at]; t.isUnknownColumn(at) && title != "" && at != t.fourth && !timeTitle.MatchString(title) {
			warn(t.describe(at) + " is not understood, so it is not compared: if it has paths, sizes or checksums, say so with --column")
		}
	}
	t.isWarnedOf = true
}

// describe names a column in a message.
func (t *table) describe(column int) string {
	if t.Separator == 0 {
		return fmt.Sprintf("the key %.100q", t.Titles[column])
	}
	return fmt.Sprintf("the column %.100q", cmp.Or(t.Titles[column], NumberedTitle("", column)))
}

// readTableRows visits the rows of a table. A later header replaces the first, as where two files were joined.
func (n *Naming) readTableRows(name string, from io.Reader, h *Header, to Visitor) error {
	t := h.asTable()
	t.warnOfTitles(func(text string) { to.Warn(h.Line, text) })

	return h.EachRow(name, from, func(given *TableRow) error {
		warn := func(text string) { to.Warn(given.Line, text) }
		if given.Line > h.Line && t.IsOtherHeader(given.Line, given.Cells) && !t.describesFile(given.Cells) {
			given.Cells[0] = strings.TrimPrefix(given.Cells[0], "\ufeff")
			if next := n.nameColumns(given.Cells, h.Separator).asTable(); next.path >= 0 && next.countMeasures() > 0 {
				t, next.Line = next, given.Line
				t.warnOfTitles(warn)
				return nil
			}
		}

		row, err := t.parseRow(given, warn)
		if err != nil {
			return err
		}
		row.Line = given.Line
		return to.Row(row)
	})
}

// programMessage matches a line such as "find: 'raw': Permission denied", which shows that a listing is incomplete.
var programMessage = regexp.MustCompile(`^[a-z/][\w./-]*: |^(?i:error|fatal)\b|^\[(?:ERROR|FATAL)\]`)

// parseRow reads a row. It returns an error if the row shows that the listing is incomplete.
func (t *table) parseRow(given *TableRow, warn func(text string)) (row Row, err error) {
	cells, isShort := given.Cells, len(given.Cells) < t.Width
	if !t.describesFile(cells) {
		switch {
		case given.Line < t.Line, t.IsEmpty(cells), nonEntry.MatchString(given.Text):
			return Row{Maybe: listReadings(given, t.Separator)}, nil
		case isShort && programMessage.MatchString(given.Text):
			return row, fmt.Errorf("%.200q is not a row of the table, so the listing may be incomplete", strings.TrimSpace(given.Text))
		case isShort && t.MayBeCut(given) && !strings.Contains(given.Text, " "):
			return row, errors.New("the listing breaks off in this row: copy it again, or end it with a line break if it is complete")
		}
	}

	row.refuse(t.CheckWidth(cells))
	if !hasBareQuotes(t.Separator) {
		row.refuse(given.Fault)
	}

	isShifted := len(cells) > len(t.Titles) && CellAt(cells, len(cells)-1) != ""
	isNote := len(cells) == 1 && isShort
	if row.Refusal != nil {
		row.Maybe = listReadings(given, t.Separator)
	}
	if isShifted || isNote || (given.Line < t.Line && isShort) {
		return row, nil
	}
	return t.readCells(&row, given, warn)
}

// readCells reads a row whose cells may be in their columns.
func (t *table) readCells(row *Row, given *TableRow, warn func(text string)) (Row, error) {
	row.Location, row.Fallback = t.readPlace(given, t.path), t.readPlace(given, t.fallback)
	t.completeRow(row, given.Cells)

	switch path := cmp.Or(row.Path, row.Fallback.Path); {
	case path == "" && t.hasChecksum(given.Cells):
		return *row, fmt.Errorf("the row has a checksum, but %s is empty: fill it, or remove the row", t.describe(t.path))
	case path == "":
		warn("rows without a path are left out")
	case IsTotalsLabel(path) && !t.hasChecksum(given.Cells):
		t.readMeasures(row, given.Cells, func(string) {})
		row.Location, row.Fallback, row.Refusal = Location{Written: path}, Location{}, nil
	case !row.IsDir:
		t.readMeasures(row, given.Cells, warn)
		t.WarnOfCells(given.Cells, warn)
	}

	if row.Refusal != nil {
		row.Maybe = listReadings(given, t.Separator)
	}
	return *row, nil
}

// completeRow sets the fields of a row that follow from its places.
func (t *table) completeRow(row *Row, cells []string) {
	row.RSE = CellAt(cells, t.Find(RSE))
	row.Origin = cmp.Or(row.Server(), row.Fallback.Server())
	if row.Origin == "" {
		beside := ReadLocation(CellAt(cells, t.Find(URL)))
		row.Origin = beside.Server()
	}

	path := cmp.Or(row.Path, row.Fallback.Path)
	row.IsDir = strings.HasSuffix(path, "/") && strings.HasSuffix(cmp.Or(row.Fallback.Path, path), "/")
}

// maxJoined is the number of cells into which a path may have fallen at its separators.
const maxJoined = 8

// listReadings returns the paths that a row may have if its cells are not in their columns.
func listReadings(given *TableRow, separator rune) (paths []string) {
	for first, cell := range given.Cells {
		paths = append(paths, cell, strings.TrimSpace(cell))
		for end := first + 1; end <= min(first+maxJoined, len(given.Cells)); end++ {
			joined := strings.Join(given.written[first:end], string(separator))
			paths = append(paths, joined, strings.Trim(joined, `" `))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// readPlace reads a cell with a path or a URL. Its spaces and quotation marks may be part of the path.
func (t *table) readPlace(given *TableRow, column int) Location {
	value := CellAt(given.Cells, column)
	if value == "" {
		return Location{}
	}

	written := given.Cells[column]
	if written == value && hasBareQuotes(t.Separator) {
		written = given.written[column]
	}

	l := t.readLocation(value, column)
	if written != value && (l.Scheme == "" || IsURL(written)) {
		l.Written = ReadPFN(written).Path
	}
	return l
}

func (t *table) readLocation(text string, column int) Location {
	if t.Columns[column].Meaning == PFN {
		return ReadPFN(text)
	}
	return ReadLocation(text)
}
