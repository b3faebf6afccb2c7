package listing

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/shell"
)

// OtherColumns is the value in Naming.Meta that selects all columns without a meaning.
const OtherColumns = "*"

// Naming gives the columns of tables, and the keys of JSON objects, their meanings. The zero value goes by their titles
// alone. It is not safe for concurrent use.
type Naming struct {
	// Meta has the titles of the columns with metadata.
	Meta      []string
	Renamings []*Renaming
	// shapes caches the headers of JSON objects by their joined keys.
	shapes map[string]*Header
}

// Renaming is one value of the flag --column. An empty Meaning ignores the column.
type Renaming struct {
	Title, Meaning string
	IsUsed         bool // set once the input had such a column
}

// NewNaming parses the values of --column. A meaning must be a known title, a key that meta selects, or one of further.
func NewNaming(columns, meta, further []string) (*Naming, error) {
	n := &Naming{Meta: meta}
	for _, text := range columns {
		at := strings.LastIndexByte(text, '=')
		if at <= 0 {
			return nil, fmt.Errorf("--column %q is neither TITLE=MEANING, nor TITLE= to ignore a column", text)
		}

		r := &Renaming{Title: OneLine(text[:at]), Meaning: strings.TrimSpace(text[at+1:])}
		switch {
		case slices.ContainsFunc(n.Renamings, func(other *Renaming) bool { return other.Title == r.Title }):
			return nil, fmt.Errorf("--column names %q twice: if two columns have that title, write TITLE#NUMBER", r.Title)
		case r.Meaning == "", r.Meaning == titleURL, MeaningOf(r.Meaning) != NoMeaning, slices.Contains(further, strings.ToLower(r.Meaning)):
		case !HasText(r.Meaning), n.MetaKey(r.Meaning, false) == "":
			return nil, fmt.Errorf("--column %q: the meaning is name, did, scope, size, checksum, adler32, md5, sha256, rse, path, pfn, url, state, dataset, created_at, "+
				"a key that the import's --meta selects, or nothing to ignore the column", text)
		}
		n.Renamings = append(n.Renamings, r)
	}
	return n, nil
}

// MetaKey returns the metadata key of the column with a title, or "". OtherColumns selects no column that isKnown.
func (n *Naming) MetaKey(title string, isKnown bool) string {
	if slices.Contains(n.Meta, title) {
		return title
	}
	for _, key := range n.Meta {
		if strings.EqualFold(key, title) {
			return key
		}
	}
	if !isKnown && slices.Contains(n.Meta, OtherColumns) {
		return title
	}
	return ""
}

// findRenaming returns the renaming of one of the titles, or nil. Case matters only if the titles differ in it.
func (n *Naming) findRenaming(titles []string, column int) (found *Renaming) {
	for _, r := range n.Renamings {
		switch title := OneLine(titles[column]); {
		case strings.EqualFold(r.Title, NumberedTitle(title, column)):
			return r
		case r.Title == title, strings.EqualFold(r.Title, title) && !slices.Contains(titles, r.Title):
			found = r
		}
	}
	return found
}

// CheckUsed returns an error if a renaming has applied to no column. titles are those of the list.
func (n *Naming) CheckUsed(titles []string) error {
	for _, r := range n.Renamings {
		if !r.IsUsed {
			return fmt.Errorf("the table has no column %q for --column: the titles are %s", r.Title, ListTitles(titles))
		}
	}
	return nil
}

// maxShapes bounds the number of headers that a Naming remembers.
const maxShapes = 1000

// HeaderOfKeys returns the header of a table whose titles are the keys of a JSON object.
func (n *Naming) HeaderOfKeys(keys []string) *Header {
	shape := strings.Join(keys, "\xff") // no key has this byte, because it is not UTF-8
	if n.shapes[shape] == nil {
		if n.shapes == nil || len(n.shapes) == maxShapes {
			n.shapes = map[string]*Header{}
		}
		n.shapes[shape] = n.nameColumns(keys, 0)
		n.shapes[shape].MarkUsed()
	}
	return n.shapes[shape]
}

// OneLine replaces the line breaks and repeated spaces in a title, so that a user can type it.
func OneLine(title string) string { return strings.Join(strings.Fields(title), " ") }

// NumberedTitle returns the name by which --column means only one of several columns with a title.
func NumberedTitle(title string, column int) string {
	return OneLine(title) + "#" + strconv.Itoa(column+1)
}

// ColumnFlag returns the flag that gives a column a meaning.
func ColumnFlag(title, meaning string) string {
	return shell.Command("--column %s", OneLine(title)+"="+meaning)
}

// ListTitles formats titles for a message. A column without a title is shown by its number.
func ListTitles(titles []string) string {
	const most = 200
	var shown []string
	for n, title := range titles[:min(most, len(titles))] {
		shown = append(shown, fmt.Sprintf("%.100q", cmp.Or(OneLine(title), NumberedTitle("", n))))
	}
	return strings.Join(shown, ", ")
}
