package listing

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"io"
	"slices"
	"strings"
)

// rcloneKeys has the keys of rclone lsjson that say nothing about a file's path or content.
var rcloneKeys = []string{"MimeType", "ModTime", "ID", "OrigID", "Tier", "IsBucket", "Encrypted", "EncryptedPath", "Metadata"}

// objectRow is a JSON object as a table with one row, whose titles are the keys.
type objectRow struct {
	keys, cells []string
	// isDir and hashes are under rclone's keys IsDir and Hashes, which count in any object and in any case.
	isDir  *bool
	hashes map[string]string
	// isNested marks the cells that are neither a string nor a number.
	isNested []bool
}

// readObjectRows visits the objects of a JSON listing.
func (n *Naming) readObjectRows(name string, from io.Reader, to Visitor) error {
	members := new(jsontext.Decoder)
	var keys []string
	err := EachObject(name, from, func(o *Object) error {
		members.Reset(bytes.NewBuffer(o.Text), lenient...)
		object := splitObject(members, n)
		keys = object.keys

		row := n.parseObjectRow(&object, func(text string) { to.Warn(o.line(), text) })
		if row.Path+row.Fallback.Path == "" {
			return fmt.Errorf("%.200s has no path under a key such as path, url or name: choose one with --column 'KEY=path'. "+
				"If the files are in an array under a key, check only that array", o.Text)
		}

		row.Line, row.IsObject = o.Number, true
		return to.Row(row)
	})
	if err != nil {
		return err
	}
	return n.CheckUsed(keys)
}

// splitObject returns the members of a valid JSON value, or none if it is not an object. It keeps repeated keys, as a
// header does.
func splitObject(members *jsontext.Decoder, naming *Naming) (o objectRow) {
	if first, _ := members.ReadToken(); first.Kind() != jsontext.KindBeginObject {
		return o
	}

	for members.PeekKind() == jsontext.KindString {
		name, _ := members.ReadToken() // cannot fail, as the next read: the value is valid
		key := name.String()
		value, _ := members.ReadValue()

		kind := value.Kind()
		isNested := kind != jsontext.KindString && kind != jsontext.KindNumber
		switch {
		case naming.findRenaming([]string{key}, 0) != nil:
			o.add(key, textOf(value), isNested)
		case kind == jsontext.KindNull, slices.Contains(rcloneKeys, key):
		case strings.EqualFold(key, "Size") && string(value) == "-1": // unknown, as rclone writes it
		case strings.EqualFold(key, "IsDir") && json.Unmarshal(value, new(bool)) == nil:
			o.isDir = new(kind == jsontext.KindTrue)
		case strings.EqualFold(key, "Hashes") && json.Unmarshal(value, &o.hashes) == nil:
		default:
			o.add(key, textOf(value), isNested)
		}
	}
	return o
}

func (o *objectRow) add(key, cell string, isNested bool) {
	o.keys, o.cells, o.isNested = append(o.keys, key), append(o.cells, cell), append(o.isNested, isNested)
}

// textOf returns the content of a JSON string, and any other value as it is written. So is a string that is not in
// UTF-8.
func textOf(value jsontext.Value) string {
	if text, err := jsontext.AppendUnquote(nil, value); err == nil {
		return string(text)
	}
	return strings.Trim(string(value), `"`)
}

// parseObjectRow reads an object. The row has no path if the object has none.
func (n *Naming) parseObjectRow(o *objectRow, warn func(text string)) (row Row) {
	t := n.HeaderOfKeys(o.keys).asTable()
	isFromRclone := o.isDir != nil && slices.Contains(o.keys, "Path")
	readPlace := func(column int) Location {
		if column < 0 || o.isNested[column] {
			return Location{}
		}
		return t.readLocation(o.cells[column], column) // a path keeps its spaces, because JSON has no padding
	}

	row.Location = readPlace(t.path)
	if !isFromRclone { // its Name is only the end of the path
		row.Fallback = readPlace(t.fallback)
	}
	t.completeRow(&row, o.cells)
	if row.IsDir = row.IsDir || (o.isDir != nil && *o.isDir); row.IsDir {
		return row
	}

	if !isFromRclone {
		t.warnOfTitles(warn)
	}
	t.readMeasures(&row, o.cells, warn)

	var hashed Entry
	hashed.setHashes(o.hashes)
	if !row.addChecksums(&hashed) {
		row.refuse(fmt.Errorf("the key hashes: %w", errContradiction))
	}
	row.Unusable = row.Unusable || (hashed.Unusable && row.Adler32+row.MD5+row.SHA256 == "")
	return row
}
