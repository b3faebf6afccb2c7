package listing

import (
	"slices"
	"strings"
)

// Header says what the columns of a table, or the keys of a JSON object, mean.
type Header struct {
	Titles  []string
	Columns []Column
	// Separator is 0 for the keys of a JSON object.
	Separator rune
	// Line is that of the header, from 1. FirstRow is the first line with several cells, which may be above it.
	Line, FirstRow int
	// Names is the column that names the files, or -1.
	Names int
	// Known counts the columns that are stored, or is 0 if none names the files. Width counts the columns up to the
	// last title.
	Known, Width int
	// IsDump is set for one of Rucio's replica dumps. Its titles are assumed, and Line is its first row.
	IsDump bool
	// IsPadded is set if the header has spaces around its titles. Spaces around cells are then padding too.
	IsPadded bool

	table *table // the storage check's view of the columns, or nil until it is needed
}

// Column is a column of a Header.
type Column struct {
	Meaning Meaning
	// Key is the column's metadata key, or "".
	Key     string
	Renamed *Renaming // nil unless --column names the column

	algorithms algorithmColumns
}

// IsIgnored reports whether the user has asked to leave the column out.
func (c *Column) IsIgnored() bool { return c.Renamed != nil && c.Renamed.Meaning == "" }

// nameColumns returns the header with the given titles.
func (n *Naming) nameColumns(titles []string, separator rune) *Header {
	h := &Header{Separator: separator, Columns: make([]Column, len(titles))}
	names := make([]string, len(titles))
	for at, title := range titles {
		h.Titles = append(h.Titles, strings.TrimSpace(title))
		h.IsPadded = h.IsPadded || (at < len(titles)-1 && title != h.Titles[at])

		c := &h.Columns[at]
		c.Renamed, names[at] = n.findRenaming(titles, at), h.Titles[at]
		if c.Renamed != nil {
			names[at] = c.Renamed.Meaning
		} else if strings.ContainsAny(title, "\r\n") {
			names[at] = OneLine(title)
		}

		c.Meaning = MeaningOf(OneLine(names[at]))
		c.Key = n.MetaKey(names[at], c.Meaning.isStored())
	}

	h.markSpare(names, titleFile, File)
	h.markSpare(names, titleURL, URL)
	h.dropReplaced()
	if h.chooseNames(); h.Names >= 0 {
		h.Columns[h.Names].Key = n.MetaKey(names[h.Names], true)
	}
	h.countColumns()
	return h
}

// markSpare gives a meaning to the first column with a spare title. A column that the user has called url comes first.
func (h *Header) markSpare(names []string, title string, meaning Meaning) {
	found := -1
	for at, name := range names {
		isChosen := h.Columns[at].Renamed != nil
		if strings.EqualFold(name, title) && ((isChosen && meaning == URL) || (!isChosen && found < 0)) {
			found = at
		}
	}
	if found >= 0 {
		h.Columns[found].Meaning = meaning
	}
}

// rivals lists the sets of meanings of which a table needs only one column.
var rivals = [][]Meaning{{Name, DID}, {Size}, {Path}, {RSE, Replica}, {SHA256}}

// dropReplaced lets a column that the user has chosen replace the columns with such a title.
func (h *Header) dropReplaced() {
	for _, meanings := range rivals {
		isChosen := func(c Column) bool { return c.Renamed != nil && slices.Contains(meanings, c.Meaning) }
		if !slices.ContainsFunc(h.Columns, isChosen) {
			continue
		}
		for at, c := range h.Columns {
			if c.Renamed == nil && slices.Contains(meanings, c.Meaning) {
				h.Columns[at].Meaning = NoMeaning
			}
		}
	}
}

func (h *Header) chooseNames() {
	h.Names = max(h.Find(Name, DID), h.Find(Path))
	for _, spare := range []Meaning{File, URL, PFN} {
		if h.Names < 0 {
			h.Names = h.Find(spare)
		}
	}
}

func (h *Header) countColumns() {
	for at := range h.Columns {
		if h.IsStored(at) {
			h.Known++
		}
		if h.IsStored(at) || h.Titles[at] != "" {
			h.Width = at + 1
		}
		if h.Columns[at].Meaning.IsChecksum() {
			h.Columns[at].algorithms = h.findAlgorithmColumns(at)
		}
	}

	isBarePath := len(h.Columns) == 1 && h.Columns[0].Renamed == nil
	if h.Names < 0 || isBarePath {
		h.Known = 0
	}
}

// Find returns the first column that has one of the meanings, or -1.
func (h *Header) Find(meanings ...Meaning) int {
	return slices.IndexFunc(h.Columns, func(c Column) bool { return slices.Contains(meanings, c.Meaning) })
}

// FindURL returns the column url if it may say where the files are that another column names, or -1.
func (h *Header) FindURL() int {
	if at := h.Find(URL); at != h.Names && h.Find(PFN, Path) < 0 {
		return at
	}
	return -1
}

// IsStored reports whether an import stores a column whatever its values are.
func (h *Header) IsStored(column int) bool {
	return h.Columns[column].Meaning.isStored() || h.Columns[column].Key != "" || column == h.Names
}

// IsComment reports whether the header's line begins like a comment.
func (h *Header) IsComment() bool { return strings.HasPrefix(h.Titles[0], "#") }

// MarkUsed records that the header's renamings have had an effect.
func (h *Header) MarkUsed() {
	for _, c := range h.Columns {
		if c.Renamed != nil {
			c.Renamed.IsUsed = true
		}
	}
}

func (h *Header) countMeasures() (count int) {
	for _, c := range h.Columns {
		if c.Meaning == Size || c.Meaning.IsChecksum() {
			count++
		}
	}
	return count
}
