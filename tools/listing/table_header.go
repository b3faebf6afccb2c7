package listing

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxRowsToHeader is the number of rows, without comments, among which the header must be.
const maxRowsToHeader = 20

// table says where the rows under a header have their paths, sizes and checksums. A column is -1 if there is none.
type table struct {
	separator rune
	titles    []string
	line      int // of the header, from 1
	// hasKeys is set if the titles are the keys of a JSON object.
	hasKeys bool
	// path is the column that the import would take for the place of a file, and fallback the next best.
	path, fallback int
	// url is the column with the title url. It shows the host, even if another column has the path.
	url       int
	sizes     []int
	checksums []checksumColumn
	times     []int
	// hasUsualOrder is set if the listing could be read without its header, as path, size, time and checksum.
	// A column whose title is unknown or missing then keeps the meaning of its position.
	hasUsualOrder bool
	// unused lists the columns that are not read. doubts describes the titles that are not understood.
	unused []int
	doubts []string
}

// checksumColumn is a column with checksums. Its meaning is NoMeaning if only its position says so.
type checksumColumn struct {
	at         int
	meaning    Meaning
	algorithms AlgorithmColumns
	// mayBeOther is set if its title or another column may name an algorithm that the catalogue does not keep.
	mayBeOther bool
}

var (
	timeTitle = regexp.MustCompile(`(?i)time|date|modif|creat`)
	// sumTitle matches the titles that confirm a checksum in the fourth column, although the import does not know them.
	sumTitle = regexp.MustCompile(`(?i)sum|adler|md5|hash|etag|digest|sha|crc`)
)

// findTable returns the table whose header is in the first lines of a listing, or nil. form is the format that these
// lines have without a header.
func findTable(head string, form Form) (best *table) {
	if form.Name == Hashdeep {
		return nil
	}

	offset, number, rows := 0, 0, 0
	for line := range strings.Lines(head) {
		number++
		for _, separator := range Separators {
			header, length := splitRow(head[offset:], separator)
			t := newTable(header, separator, separator == form.separator && nonEntry.MatchString(line))
			if t == nil || t.isInventory(form) || !t.fitsLines(head[offset+length:]) {
				continue
			}
			if best == nil || t.countKnown() > best.countKnown() {
				best, t.line = t, number
			}
		}

		if text := strings.TrimSpace(line); text != "" && text[0] != '#' {
			rows++
		}
		hasSizes := best != nil && len(best.sizes) > 0
		if hasSizes || rows == maxRowsToHeader {
			break
		}
		offset += len(line)
	}
	return best
}

// newTable returns the table under a row, or nil unless the row has titles for a path, and for a size or a checksum.
func newTable(header cells, separator rune, mayHaveUsualOrder bool) *table {
	t := &table{separator: separator, titles: header.values()}
	t.titles[0] = strings.TrimPrefix(t.titles[0], "\ufeff") // where two files were joined
	meanings := t.readTitles()
	places := t.listPlaces(meanings)

	hasMeasure := len(t.sizes)+len(t.checksums) > 0
	if mayHaveUsualOrder && hasMeasure && len(meanings) > sizePosition {
		places = t.addUsualColumns(meanings, places)
	}
	if len(places) == 0 || !hasMeasure {
		return nil
	}

	t.assignColumns(meanings, places)
	return t
}

// readTitles returns the meanings of the titles, and notes the columns with sizes and checksums.
func (t *table) readTitles() []Meaning {
	meanings := make([]Meaning, len(t.titles))
	for n, title := range t.titles {
		meanings[n] = MeaningOf(strings.Join(strings.Fields(title), " "))
		switch meanings[n] {
		case Size:
			t.sizes = append(t.sizes, n)
		case Checksum, MD5, SHA256:
			t.checksums = append(t.checksums, checksumColumn{at: n, meaning: meanings[n]})
		default:
		}
	}
	return meanings
}

// assignColumns takes the two best places for the paths, and sorts the remaining columns.
func (t *table) assignColumns(meanings []Meaning, places []int) {
	t.path, t.fallback = places[0], -1
	if len(places) > 1 {
		t.fallback = places[1]
	}
	t.url = slices.IndexFunc(t.titles, func(title string) bool { return strings.EqualFold(title, TitleURL) })
	t.sortOtherColumns(meanings)
}

// listPlaces returns the columns that say where a file is, in the order in which the import prefers them.
func (t *table) listPlaces(meanings []Meaning) []int {
	findSpare := func(spare string) int {
		return slices.IndexFunc(t.titles, func(title string) bool { return strings.EqualFold(title, spare) })
	}

	places := []int{slices.Index(meanings, PFN), slices.Index(meanings, Path)}
	if slices.Max(places) < 0 {
		places = append(places, findSpare(TitleURL))
	}
	places = append(places, slices.Index(meanings, Name), findSpare(TitleFile))
	return slices.DeleteFunc(places, func(column int) bool { return column < 0 })
}

// addUsualColumns gives columns the meanings of their positions, unless the titles show another order. It returns
// the places with the first column among the two best.
func (t *table) addUsualColumns(meanings []Meaning, places []int) []int {
	beginsWithPath := slices.Contains(places, pathPosition) || meanings[pathPosition] == NoMeaning
	lacksSize := len(t.sizes) == 0 && meanings[sizePosition] == NoMeaning && !slices.Contains(places, sizePosition)
	continuesWithSize := meanings[sizePosition] == Size || (lacksSize && !plainNumber.MatchString(t.titles[sizePosition]))
	if !beginsWithPath || !continuesWithSize {
		return places
	}
	t.hasUsualOrder = true

	if lacksSize {
		t.sizes = []int{sizePosition}
		t.doubtTitle(sizePosition, "it is read as the size in bytes")
	}

	title := t.title(checksumPosition)
	isFree := title == "" || (meanings[checksumPosition] == NoMeaning && !slices.Contains(places, checksumPosition))
	switch {
	case !isFree, algorithmTitle.MatchString(title):
	case title == "", sumTitle.MatchString(title):
		t.checksums = append(t.checksums, checksumColumn{at: checksumPosition})
	case len(t.checksums) == 0 && !timeTitle.MatchString(title):
		t.checksums = append(t.checksums, checksumColumn{at: checksumPosition})
		t.doubtTitle(checksumPosition, "its values are compared only if they look like checksums")
	}

	if len(places) > 0 && places[0] == pathPosition {
		return places
	}
	return slices.Insert(places, min(1, len(places)), pathPosition)
}

// sortOtherColumns finds the columns with algorithms and times, and those that are not understood.
func (t *table) sortOtherColumns(meanings []Meaning) {
	used := append([]int{t.path, t.fallback}, t.sizes...)
	for n := range t.checksums {
		c := &t.checksums[n]
		if c.at < len(t.titles) {
			c.algorithms = FindAlgorithmColumns(t.titles, c.at, t.isChecksum)
			c.mayBeOther = len(c.algorithms.own)+len(c.algorithms.loose) > 0 || otherAlgorithm.MatchString(t.titles[c.at])
		}
		used = slices.Concat(used, []int{c.at}, c.algorithms.own, c.algorithms.loose)
	}

	isIndex := true // pandas and R write an untitled index before the first title
	for n, title := range t.titles {
		isIndex = isIndex && title == ""
		switch {
		case isIndex, slices.Contains(used, n), meanings[n] == Name:
		case title == "":
			t.unused = append(t.unused, n)
		case timeTitle.MatchString(title):
			t.times = append(t.times, n)
		default:
			t.doubtTitle(n, "it is not compared. The check reads titles such as path, size, checksum, adler32, md5 and sha256")
		}
	}
}

func (t *table) doubtTitle(column int, result string) {
	t.doubts = append(t.doubts, fmt.Sprintf("%s is not understood, so %s", t.describe(column), result))
}

func (t *table) isChecksum(column int) bool {
	return slices.ContainsFunc(t.checksums, func(c checksumColumn) bool { return c.at == column })
}

func (t *table) countKnown() int { return len(t.sizes) + len(t.checksums) }

// title returns the title of a column, or "".
func (t *table) title(column int) string {
	if column >= len(t.titles) {
		return ""
	}
	return t.titles[column]
}

// describe names a column in a message.
func (t *table) describe(column int) string {
	if t.title(column) == "" {
		return fmt.Sprintf("%s %d", t.columnWord(), column+1)
	}
	return fmt.Sprintf("the %s %.100q", t.columnWord(), t.title(column))
}

// describeCells begins a message about some cells of a column.
func (t *table) describeCells(column int) string {
	if t.hasKeys {
		return t.describe(column) + " has values"
	}
	return t.describe(column) + " has cells"
}

func (t *table) columnWord() string {
	if t.hasKeys {
		return "key"
	}
	return "column"
}

// isInventory reports whether the header is that of an S3 inventory, whose paths have escapes.
func (t *table) isInventory(form Form) bool {
	return form.isInventory && strings.EqualFold(strings.Trim(t.titles[0], "# "), "bucket")
}

// fitsLines reports whether the lines below the header are its rows. A comment or a file's name can look like a
// header too.
func (t *table) fitsLines(text string) bool {
	lines, separated := 0, 0
	for line := range strings.Lines(text) {
		if nonEntry.MatchString(line) {
			continue
		}

		row, _ := splitRow(line, t.separator)
		if len(row) > 1 && (t.hasSize(row) || t.hasChecksum(row)) {
			return true
		}
		lines++
		if len(row) > 1 {
			separated++
		}
	}
	return !strings.HasPrefix(t.titles[0], "#") && 2*separated >= lines
}
