package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// renaming is one value of Config.Columns. An empty meaning ignores the column.
type renaming struct {
	title, meaning string
	used           bool // set once the input had such a column
}

// parseRenamings parses Config.Columns. It refuses a meaning under which the import would store nothing.
func (c Config) parseRenamings() (all []*renaming, err error) {
	for _, text := range c.Columns {
		at := strings.LastIndexByte(text, '=')
		if at <= 0 {
			return nil, fmt.Errorf("%w: --column %q is neither TITLE=MEANING, nor TITLE= to ignore a column", ErrConfig, text)
		}
		r := &renaming{title: oneLine(text[:at]), meaning: strings.TrimSpace(text[at+1:])}
		_, known := columnOf(r.meaning)
		switch {
		case slices.ContainsFunc(all, func(other *renaming) bool { return other.title == r.title }):
			return nil, fmt.Errorf("%w: --column names %q twice: if two columns have that title, write TITLE#NUMBER", ErrConfig, r.title)
		case r.meaning == "", r.meaning == titleURL, known, isLineKey(r.meaning):
		case !listing.HasText(r.meaning) || (parseOptions{meta: c.Meta}).metaKey(r.meaning, false) == "":
			return nil, fmt.Errorf("%w: --column %q: the meaning is name, did, scope, size, checksum, adler32, md5, sha256, rse, path, pfn, url, state, dataset, created_at, "+
				"a key that --meta selects, or nothing to ignore the column", ErrConfig, text)
		}
		all = append(all, r)
	}
	return all, nil
}

// oneLine replaces the line breaks and repeated spaces in a title, so that a user can type it.
func oneLine(title string) string { return strings.Join(strings.Fields(title), " ") }

func numberedTitle(title string, column int) string {
	return oneLine(title) + "#" + strconv.Itoa(column+1)
}

// findRenaming returns the renaming of one of the titles, or nil. Case matters only if the titles differ in it.
func (o parseOptions) findRenaming(titles []string, column int) (found *renaming) {
	for _, r := range o.renamings {
		switch title := oneLine(titles[column]); {
		case strings.EqualFold(r.title, numberedTitle(title, column)):
			return r
		case r.title == title, strings.EqualFold(r.title, title) && !slices.Contains(titles, r.title):
			found = r
		}
	}
	return found
}

// meaningOf returns one of the titles, or the meaning that Config.Columns gives it.
func (o parseOptions) meaningOf(titles []string, column int) string {
	if r := o.findRenaming(titles, column); r != nil {
		return r.meaning
	}
	return titles[column]
}

// columnFlag returns the flag that gives a column a meaning.
func columnFlag(title, meaning string) string {
	return "--column " + shell.Quote(oneLine(title)+"="+meaning)
}

// unknownTitles is the error for a header or a JSON object in which no title stands for the file's name.
type unknownTitles []string

func (u unknownTitles) Error() string {
	return "no column is known to have the names of the files: the titles are " + listTitles(u) +
		". Say which has the name and which the size in bytes, with your title first: --column 'TITLE=name' --column 'TITLE=size'"
}

// listTitles formats titles for a message. A column without a title is shown by its number.
func listTitles(titles []string) string {
	const most = 200
	var shown []string
	for n, title := range titles[:min(most, len(titles))] {
		shown = append(shown, fmt.Sprintf("%.100q", cmp.Or(oneLine(title), numberedTitle("", n))))
	}
	return strings.Join(shown, ", ")
}
