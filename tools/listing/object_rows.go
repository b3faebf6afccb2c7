package listing

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// rcloneKeys has the keys of rclone lsjson that say nothing about a file's path or content.
var rcloneKeys = []string{"MimeType", "ModTime", "ID", "OrigID", "Tier", "IsBucket", "Encrypted", "EncryptedPath", "Metadata"}

// maxShapes bounds the number of tables that an objectTables remembers.
const maxShapes = 1000

// objectTables reads each JSON object as a table with one row, whose titles are the keys. It maps the joined keys to
// their table, because most objects of a listing have the same ones.
type objectTables map[string]*table

// readObjectRows visits the objects of a JSON listing. head has its first bytes.
func readObjectRows(from io.Reader, head []byte, to Visitor) error {
	tables := objectTables{}
	return readObjects(from, head, func(object []byte, line func() int) error {
		row, err := tables.parseRow(object, func(text string) { to.Doubt(line(), text) })
		if err != nil {
			return err
		}
		return to.Row(row)
	})
}

// parseRow reads a valid JSON value.
func (tables objectTables) parseRow(text []byte, doubt func(text string)) (Row, error) {
	members := splitObject(text)
	if isFromRclone(members) {
		e, err := ParseObject(text)
		return Row{Entry: e}, err
	}

	var fields rcloneFields
	members = slices.DeleteFunc(members, func(m member) bool { return fields.take(m) || m.saysNothing() })

	t := tables.tableOf(members)
	if t == nil {
		return Row{}, errPathless(text)
	}

	l := &tableLine{cells: t.cellsOf(members), doubt: doubt}
	row := t.newRow(l.cells, t.readPlace(l.cells, t.path), t.readPlace(l.cells, t.fallback))
	if row.Path+row.Fallback.Path == "" {
		return Row{}, errPathless(text)
	}

	row.IsDir = row.IsDir || fields.isDir
	if !row.IsDir {
		for _, text := range t.doubts {
			doubt(text)
		}
		t.doubts = nil // as for a header, once is enough

		t.readMeasures(&row.Entry, l)
		fields.addHashes(&row.Entry, doubt)
	}
	return row, nil
}

// cellsOf returns the values of an object as a row. A path keeps its spaces, because JSON has no padding.
func (t *table) cellsOf(members []member) cells {
	row := make(cells, len(members))
	for n, m := range members {
		value := textOf(m.value)
		switch {
		case n != t.path && n != t.fallback:
			value = strings.TrimSpace(value)
		case !m.isText():
			value = ""
		}
		row[n] = cell{value, value, value}
	}
	return row
}

func errPathless(object []byte) error {
	return fmt.Errorf("%.200s has no path under a key such as path, url or name. If the files are in an array under a key, check only that array", object)
}

// tableOf returns the table whose titles are the keys, or nil if none of them stands for a path.
func (tables objectTables) tableOf(members []member) *table {
	if len(members) == 0 {
		return nil
	}

	var shape []byte
	for _, m := range members {
		shape = append(append(shape, m.key...), 0xff) // no key has this byte, because it is not UTF-8
	}
	if t := tables[string(shape)]; t != nil {
		return t
	}

	t := &table{hasKeys: true}
	for _, m := range members {
		t.titles = append(t.titles, strings.TrimSpace(m.key))
	}
	meanings := t.readTitles()
	places := t.listPlaces(meanings)
	if len(places) == 0 {
		return nil
	}
	t.preferTitle(places, "path")
	t.preferTitle(t.sizes, "size")
	t.assignColumns(meanings, places)

	if len(tables) == maxShapes {
		clear(tables)
	}
	tables[string(shape)] = t
	return t
}

// preferTitle moves the column with a title to the front. The keys path and size are also rclone's, and so always count.
func (t *table) preferTitle(columns []int, title string) {
	at := slices.IndexFunc(columns, func(column int) bool { return strings.EqualFold(t.titles[column], title) })
	if at > 0 {
		columns[0], columns[at] = columns[at], columns[0]
	}
}

// isFromRclone reports whether an object has the two keys that rclone always writes, and no size or checksum
// under a key that rclone does not use.
func isFromRclone(members []member) bool {
	has := func(key string) bool {
		return slices.ContainsFunc(members, func(m member) bool { return m.key == key })
	}
	isOtherMeasure := func(m member) bool {
		isOwn := slices.Contains([]string{"Path", "Name", "Size", "IsDir", "Hashes"}, m.key) || slices.Contains(rcloneKeys, m.key)
		return !isOwn && slices.Contains([]Meaning{Size, Checksum, MD5, SHA256}, MeaningOf(m.key))
	}
	return has("Path") && has("IsDir") && !slices.ContainsFunc(members, isOtherMeasure)
}

// saysNothing reports whether a member can be left out without a warning.
func (m member) saysNothing() bool {
	isUnknownSize := strings.EqualFold(m.key, "Size") && textOf(m.value) == "-1" // as rclone writes it
	return isUnknownSize || string(m.value) == "null" || slices.Contains(rcloneKeys, m.key)
}

// rcloneFields holds the values under rclone's keys IsDir and Hashes, which count in any object and in any case.
type rcloneFields struct {
	isDir  bool
	hashes map[string]string
}

// take reports whether a member is one of the fields, and then keeps its value.
func (f *rcloneFields) take(m member) bool {
	switch {
	case strings.EqualFold(m.key, "IsDir"):
		return json.Unmarshal(m.value, &f.isDir) == nil
	case strings.EqualFold(m.key, "Hashes"):
		return json.Unmarshal(m.value, &f.hashes) == nil
	}
	return false
}

func (f *rcloneFields) addHashes(e *Entry, doubt func(text string)) {
	var sums Entry
	for kind, sum := range f.hashes {
		sums.setChecksum(kind, sum)
	}

	if !e.addChecksums(&sums) {
		doubt(`the key "hashes" contradicts another key, and is not compared`)
	}
	if sums.Unusable && cmp.Or(e.Adler32, e.MD5, e.SHA256) == "" {
		e.Unusable = true
	}
}
