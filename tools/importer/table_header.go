package importer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// minKnownColumns is the number of columns that a header must have for the import, including that of the name.
const minKnownColumns = 2

// tableAt returns the table whose header is the first row of text, with the separator that fits best.
func (o parseOptions) tableAt(text []byte) *table {
	line, _ := firstLine(text)
	best := o.tableOf([]string{string(line)}, ',')
	for _, separator := range listing.Separators {
		titles, err := (&table{separator: separator}).newCSVReader(bytes.NewReader(text)).Read()
		if err != nil {
			continue
		}
		t := o.tableOf(titles, separator)
		t.padded = t.padded || bytes.Contains(line, []byte(string(separator)+" "))
		if cmp.Or(t.known-best.known, len(t.titles)-len(best.titles)) > 0 {
			best = t
		}
	}
	return best
}

// tableOf returns a table with the given column titles. A row of a replica dump, which has no header, also yields
// a table.
func (o parseOptions) tableOf(titles []string, separator rune) *table {
	t := &table{separator: separator, parseOptions: o, padded: slices.ContainsFunc(titles[:len(titles)-1], isSpaced)}
	for n, title := range titles {
		meaning, renamed := strings.TrimSpace(title), o.findRenaming(titles, n)
		t.titles, t.renamed = append(t.titles, meaning), append(t.renamed, renamed)
		if renamed != nil {
			meaning = renamed.meaning
		} else if strings.ContainsAny(meaning, "\r\n") {
			meaning = oneLine(meaning)
		}
		c, found := columnOf(meaning)
		if isSHA256Title(meaning) {
			c.kind = columnSHA256
		}
		t.columns, t.keys = append(t.columns, c), append(t.keys, o.metaKey(meaning, found))
		if t.isStored(n) {
			t.known++
		}
		if t.isStored(n) || t.titles[n] != "" {
			t.width = n + 1
		}
	}
	if t.nameColumn() < 0 || len(titles) == 1 {
		t.known = 0
	}
	if isDumpRow(titles) && (t.known == 0 || isState(titles[len(dumpTitles)-1])) {
		return o.dumpTable(separator, len(titles))
	}
	return t
}

// findColumn returns the index of the first column of a kind, or -1.
func (t *table) findColumn(kind string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.kind == kind })
}

// nameColumn returns the index of a column with the name or the path, or -1.
func (t *table) nameColumn() int { return max(t.findColumn(columnName), t.findColumn(columnPath)) }

func (t *table) isStored(column int) bool {
	return t.columns[column].set != nil || t.keys[column] != ""
}

// headerSearch chooses the header among the first rows of a text or a sheet. Each row is read as if it were one.
type headerSearch struct {
	// best has the most columns that the import would store, or else the most words. A wider row with a
	// title for the size replaces it.
	best *table
	// firstRow is the first line with several cells that is no comment, or 0.
	firstRow int
}

// considerRow reports whether the search is over. Only a header with a name and a size ends it early, because a
// form above a table often has the word "name" too.
func (s *headerSearch) considerRow(t *table) (found bool) {
	if t.dumped && s.firstRow > 0 || s.best.hasRow(t) {
		return false // a row below a header can look like a dump or a header by chance
	}
	if s.firstRow == 0 && !t.isComment() && countCells(t.titles, ^emptyCell) > 1 {
		s.firstRow = t.line
	}
	sized := t.findColumn(columnSize) >= 0
	found = t.known > 0 && sized
	if !found && t.known < minKnownColumns && t.isComment() && s.best != nil {
		return false
	}
	if found || s.best == nil || sized && t.width > s.best.width ||
		cmp.Or(t.known-s.best.known, countCells(t.titles, wordCell|fileCell)-countCells(s.best.titles, wordCell|fileCell)) > 0 {
		s.best, t.firstRow = t, s.firstRow
	}
	return found
}

// hasRow reports whether t is a usable header, under which a later row fits and has a name that is no title.
func (t *table) hasRow(row *table) bool {
	return t != nil && t.known >= minKnownColumns && !t.isComment() &&
		row.width <= t.width && row.width > t.nameColumn() && row.columns[t.nameColumn()].set == nil
}

func (t *table) isComment() bool { return strings.HasPrefix(t.titles[0], "#") }

// checkHeader checks the header, and reports the columns and rows that are ignored.
func (t *table) checkHeader(name string) error {
	t.applyRenamings()
	t.urlColumn, t.algorithms = t.findURLColumn(), make([]listing.AlgorithmColumns, len(t.titles))
	for n := range t.titles {
		if t.isChecksumColumn(n) {
			t.algorithms[n] = listing.FindAlgorithmColumns(t.titles, n, t.isChecksumColumn)
		}
	}
	if err := cmp.Or(t.checkColumns(), t.checkKeys()); err != nil {
		return fmt.Errorf("%s:%d: %w", name, t.line, err)
	}
	if t.keysError != nil {
		t.warn(t.line, t.keysError.Error())
	}
	if t.firstRow > 0 && t.firstRow < t.line {
		t.warn(t.firstRow, fmt.Sprintf("the rows above the header in line %d are not imported", t.line))
	}
	var ignored []string
	for n, title := range t.titles {
		if r := t.renamed[n]; !t.isStored(n) && n != t.findColumn(columnSHA256) && n != t.urlColumn && title != "" && (r == nil || r.meaning != "") {
			ignored = append(ignored, title)
		}
	}
	if len(ignored) > 0 && t.ignored != nil {
		t.ignored(Ignored{name, t.line, ignored})
	}
	return nil
}

// applyRenamings marks the header's renamings as used. A column that the user has chosen for the name, size, path
// or RSE replaces a column with such a title.
func (t *table) applyRenamings() {
	chosen := map[string]bool{}
	for n, r := range t.renamed {
		if r != nil {
			r.used, chosen[t.columns[n].kind] = true, true
		}
	}
	for n, c := range t.columns {
		if t.renamed[n] == nil && chosen[c.kind] && !slices.Contains([]string{"", columnChecksum, columnPFN}, c.kind) {
			t.columns[n] = column{}
		}
	}
}

// ErrNoSizeColumn means that a table has no sizes. With Config.Meta, it refuses rows only if the catalogue knows
// none of their files.
var ErrNoSizeColumn = errors.New("the table has no column for the size of the files")

// checkColumns returns an error if the table lacks a column that an import needs, or that a flag names.
func (t *table) checkColumns() error {
	for _, r := range t.renamings {
		if !r.used && t.onlySource {
			return fmt.Errorf("the table has no column %q for --column: the titles are %s", r.title, listTitles(t.titles))
		}
	}
	for _, key := range t.meta {
		if key != otherColumns && !slices.Contains(t.keys, key) {
			return fmt.Errorf("the table has no column %q for --meta: its columns are %s", key, strings.Join(t.titles, ", "))
		}
	}
	if t.findColumn(columnSize) < 0 {
		t.noSize = fmt.Errorf("%w: the titles are %s. Choose one that counts bytes with --column 'TITLE=size'", ErrNoSizeColumn, listTitles(t.titles))
	}
	switch {
	case len(t.meta) > 0: // the catalogue may know the files
	case t.noSize != nil:
		return fmt.Errorf("%w, or name its columns of metadata with --meta", t.noSize)
	case t.findColumn(columnRSE) < 0 && t.rse == "":
		return errors.New("the table has no column for the RSE of the files: name the RSE with --rse, or its column with --column 'TITLE=rse'")
	}
	return nil
}

// checkKeys sets one error for all columns that cannot be stored under their metadata keys. It returns that error
// only if a key is a control. Other columns do no harm until a row loses a cell.
func (t *table) checkKeys() error {
	var problems, flags []string
	cluster, count := newClusterMirror(nil), map[string]int{}
	for n, key := range t.keys {
		count[key]++
		title, other := t.titles[n], strings.ReplaceAll(oneLine(key), ".", "")
		control, invalid := t.checkControl(key), cluster.CheckMetadata(map[string]any{key: nil})
		if key != "" && invalid != nil {
			t.invalid = append(t.invalid, n)
		}
		switch {
		case key == "":
			continue
		case count[key] > 1:
			problems = append(problems, fmt.Sprintf("column %d repeats the title %q", n+1, key))
			title, other = numberedTitle(title, n), fmt.Sprintf("%s_%d", other, count[key])
		case control != nil:
			problems, other = append(problems, "the column "+control.Error()), "my_"+key
		case invalid != nil:
			problems = append(problems, fmt.Sprintf("column %d: %v", n+1, invalid))
		default:
			continue
		}
		flags = append(flags, columnFlag(title, fmt.Sprintf("%.*s", names.MaxMetadataKey, other)))
	}
	if problems != nil {
		t.keysError = fmt.Errorf("%s. Give such a column another key, or nothing after the = to ignore it: %s", strings.Join(problems, "; "), strings.Join(flags, " "))
	}
	if slices.ContainsFunc(t.keys, func(key string) bool { return t.checkControl(key) != nil }) {
		return t.keysError
	}
	return nil
}

// losesCell reports whether a row has a value for an invalid key, or different values for one key.
func (t *table) losesCell(cells []string) bool {
	if t.keysError == nil {
		return false
	}
	values := map[string]string{}
	for n, key := range t.keys {
		if cell := cellAt(cells, n); key != "" && cell != "" {
			if values[key] = cmp.Or(values[key], cell); values[key] != cell || slices.Contains(t.invalid, n) {
				return true
			}
		}
	}
	return false
}
