package importer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// unknownTitles is the error for a header or a JSON object in which no title stands for the file's name.
type unknownTitles []string

func (u unknownTitles) Error() string {
	return "no column is known to have the names of the files: the titles are " + listing.ListTitles(u) +
		". Say which has the name and which the size in bytes, with your title first: --column 'TITLE=name' --column 'TITLE=size'"
}

// newTable checks a header, and reports the columns and rows that are ignored.
func (o parseOptions) newTable(name string, h *listing.Header) (*table, error) {
	h.MarkUsed()
	t := &table{Header: h, parseOptions: o}
	if err := cmp.Or(t.checkColumns(), t.checkKeys()); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", name, h.Line, err)
	}

	if t.keysError != nil {
		o.warn(h.Line, t.keysError.Error())
	}
	if h.FirstRow > 0 && h.FirstRow < h.Line {
		o.warn(h.FirstRow, fmt.Sprintf("the rows above the header in line %d are not imported", h.Line))
	}

	var ignored []string
	for n, title := range h.Titles {
		isRead := h.IsStored(n) || n == h.Find(listing.SHA256) || n == h.FindURL()
		if !isRead && title != "" && !h.Columns[n].IsIgnored() {
			ignored = append(ignored, title)
		}
	}
	if len(ignored) > 0 && o.ignored != nil {
		o.ignored(Ignored{name, h.Line, ignored})
	}
	return t, nil
}

// ErrNoSizeColumn means that a table has no sizes. With Config.Meta, it refuses rows only if the catalogue knows
// none of their files.
var ErrNoSizeColumn = errors.New("the table has no column for the size of the files")

// checkColumns returns an error if the table lacks a column that an import needs, or that a flag names.
func (t *table) checkColumns() error {
	if err := t.CheckUsed(t.Titles); err != nil && t.onlySource {
		return err
	}
	for _, key := range t.Meta {
		if key != listing.OtherColumns && !slices.ContainsFunc(t.Columns, func(c listing.Column) bool { return c.Key == key }) {
			return fmt.Errorf("the table has no column %q for --meta: its columns are %s", key, strings.Join(t.Titles, ", "))
		}
	}

	if t.Find(listing.Size) < 0 {
		t.noSize = fmt.Errorf("%w: the titles are %s. Choose one that counts bytes with --column 'TITLE=size'", ErrNoSizeColumn, listing.ListTitles(t.Titles))
	}
	switch {
	case len(t.Meta) > 0: // the catalogue may know the files
	case t.noSize != nil:
		return fmt.Errorf("%w, or name its columns of metadata with --meta", t.noSize)
	case t.Find(listing.RSE, listing.Replica) < 0 && t.rse == "":
		return errors.New("the table has no column for the RSE of the files: name the RSE with --rse, or its column with --column 'TITLE=rse'")
	}
	return nil
}

// checkKeys sets one error for all columns that cannot be stored under their metadata keys. It returns that error
// only if a key is a control. Other columns do no harm until a row loses a cell.
func (t *table) checkKeys() error {
	var problems, flags []string
	cluster, count := newClusterMirror(nil), map[string]int{}
	for n, c := range t.Columns {
		key := c.Key
		count[key]++
		title, other := t.Titles[n], strings.ReplaceAll(listing.OneLine(key), ".", "")
		control, invalid := t.checkControl(key), cluster.CheckMetadata(map[string]any{key: nil})
		if key != "" && invalid != nil {
			t.invalid = append(t.invalid, n)
		}
		switch {
		case key == "":
			continue
		case count[key] > 1:
			problems = append(problems, fmt.Sprintf("column %d repeats the title %q", n+1, key))
			title, other = listing.NumberedTitle(title, n), fmt.Sprintf("%s_%d", other, count[key])
		case control != nil:
			problems, other = append(problems, "the column "+control.Error()), "my_"+key
		case invalid != nil:
			problems = append(problems, fmt.Sprintf("column %d: %v", n+1, invalid))
		default:
			continue
		}
		flags = append(flags, listing.ColumnFlag(title, fmt.Sprintf("%.*s", names.MaxMetadataKey, other)))
	}
	if problems != nil {
		t.keysError = fmt.Errorf("%s. Give such a column another key, or nothing after the = to ignore it: %s", strings.Join(problems, "; "), strings.Join(flags, " "))
	}
	if slices.ContainsFunc(t.Columns, func(c listing.Column) bool { return t.checkControl(c.Key) != nil }) {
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
	for n, c := range t.Columns {
		if cell := listing.CellAt(cells, n); c.Key != "" && cell != "" {
			if values[c.Key] = cmp.Or(values[c.Key], cell); values[c.Key] != cell || slices.Contains(t.invalid, n) {
				return true
			}
		}
	}
	return false
}
