package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// checkKeysDiffer returns an error if an object within a JSON value has two values for a key, because the decoder would keep
// only the last value. A value under meta is passed on as it is, so it may have any keys. The text must be valid JSON.
func (o parseOptions) checkKeysDiffer(text []byte) error {
	type member struct{ key, rest []byte }
	keys := make([]member, 0, 16) // of the objects that are open
	starts := make([]int, 0, 4)   // the index of each such object's first key
	metaDepth := 0                // of the open object under meta, or 0
	var latest []byte
	for at := 0; at < len(text); at++ {
		switch text[at] {
		case '"':
			start := at + 1
			for at++; text[at] != '"'; at++ {
				if text[at] == '\\' {
					at++
				}
			}
			latest = text[start:at]
		case ':':
			// The decoder ignores the case of the outer keys. With flags, splitObject compares those that it gets.
			if len(starts) == 1 && len(o.Meta)+len(o.Renamings) == 0 {
				latest = bytes.ToLower(latest)
			}
			keys = append(keys, member{latest, text[at+1:]})
		case '{':
			starts = append(starts, len(keys))
			if metaDepth == 0 && bytes.EqualFold(latest, []byte("meta")) {
				metaDepth = len(starts)
			}
		case '}':
			if metaDepth == len(starts) {
				metaDepth = 0
			}

			first := starts[len(starts)-1]
			slices.SortStableFunc(keys[first:], func(a, b member) int { return bytes.Compare(a.key, b.key) })
			for n := first + 1; n < len(keys) && metaDepth == 0; n++ {
				if bytes.Equal(keys[n-1].key, keys[n].key) && isLost(keys[n-1].rest, keys[n].rest) {
					return repeatedKey(string(keys[n].key))
				}
			}
			keys, starts = keys[:first], starts[:len(starts)-1]
		}
	}
	return nil
}

// isLost reports whether earlier begins with a JSON value that is not empty, and later with another one.
func isLost(earlier, later []byte) bool {
	var one, other json.RawMessage
	return len(earlier) > 0 && json.NewDecoder(bytes.NewReader(earlier)).Decode(&one) == nil && json.NewDecoder(bytes.NewReader(later)).Decode(&other) == nil &&
		!slices.Contains([]string{"null", `""`, string(other)}, string(one))
}

func repeatedKey(key string) error {
	return fmt.Errorf("the key %q has two values: remove one, or ignore a key with --column 'KEY='", key)
}

// objectParts holds the parts of a JSON object that have no field in a line.
type objectParts struct {
	meta map[string]any
	// location is the value of a spare title that names the file, or "".
	location     string
	calledSHA256 bool
	// url and urlIsMeta are as in an item.
	url       string
	urlIsMeta bool
}

// lineKeys lists the keys that the type line has fields for.
var lineKeys = func() (keys []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[line]()) {
		if key := field.Tag.Get("json"); key != "" {
			keys = append(keys, key)
		}
	}
	return keys
}()

func isLineKey(key string) bool { return slices.Contains(lineKeys, strings.ToLower(key)) }

// keyOfMeaning has the key of a line for the meaning of each title that a table can have instead.
var keyOfMeaning = map[listing.Meaning]string{
	listing.Scope: "scope", listing.Name: "name", listing.DID: "did", listing.Size: "size", listing.Checksum: "checksum",
	listing.MD5: "md5", listing.SHA256: "sha256", listing.Created: "created_at",
}

// object is a JSON object as a table with one row.
type object struct {
	*listing.Header
	values map[string]json.RawMessage
	// titles has the keys as they are written, and keys has the keys for which they stand, or "" for ignored ones.
	titles, keys []string
}

// readObject names the members of a JSON object. An invalid one has none.
func (o parseOptions) readObject(text []byte) (obj object) {
	_ = json.Unmarshal(text, &obj.values) // the decoder of the line reports the error
	obj.titles = slices.Sorted(maps.Keys(obj.values))
	obj.Header, obj.keys = o.HeaderOfKeys(obj.titles), slices.Clone(obj.titles)

	for n, c := range obj.Columns {
		if c.Renamed != nil {
			obj.keys[n] = c.Renamed.Meaning
		}
		if key := keyOfMeaning[c.Meaning]; key != "" && !isLineKey(obj.keys[n]) && o.MetaKey(obj.keys[n], false) == "" {
			obj.keys[n] = key
		}
	}
	return obj
}

func (obj *object) hasKey(keys ...string) bool {
	return slices.ContainsFunc(obj.keys, func(key string) bool { return slices.Contains(keys, strings.ToLower(key)) })
}

// findSpareKey returns the member with a spare title that names the file, and its value. It returns -1 if the object
// has another name, or none.
func (obj *object) findSpareKey() (at int, location string) {
	for _, spare := range []listing.Meaning{listing.File, listing.URL} {
		at = obj.Find(spare)
		if at >= 0 && !obj.hasKey("name", "did", "path") && json.Unmarshal(obj.values[obj.titles[at]], &location) == nil {
			return at, location
		}
	}
	return -1, ""
}

// splitObject applies Config.Columns to the keys of a JSON object, and then splits it into the fields of a line and
// the other parts.
func (o parseOptions) splitObject(text []byte) (rest []byte, parts objectParts, err error) {
	obj := o.readObject(text)
	if len(obj.titles) == 0 {
		return text, parts, nil
	}

	cells := make([]string, len(obj.titles))
	for n, title := range obj.titles {
		cells[n] = strings.Trim(string(obj.values[title]), `"`)
	}
	parts.calledSHA256, err = obj.CheckAlgorithms(cells)

	spare, location := obj.findSpareKey()
	parts.meta, parts.location = map[string]any{}, location
	others := map[string]json.RawMessage{}
	for n, title := range obj.keys {
		if obj.Columns[n].IsIgnored() || n == spare {
			continue
		}

		value, known := obj.values[obj.titles[n]], isLineKey(title)
		key := o.MetaKey(title, known && obj.Columns[n].Meaning != listing.SHA256)
		if known {
			title = strings.ToLower(title) // the decoder ignores case
		}
		if earlier, _ := parts.meta[key].(json.RawMessage); isLost(others[title], value) || isLost(earlier, value) {
			return nil, parts, repeatedKey(title)
		}
		if key != "" && !bytes.Equal(value, []byte("null")) {
			parts.meta[key], err = value, cmp.Or(err, o.checkControl(key))
		}

		isURL := obj.Columns[n].Meaning == listing.URL && !obj.hasKey("pfn", "path", "replicas", "rses")
		if isURL && json.Unmarshal(value, &parts.url) == nil {
			parts.urlIsMeta = key != ""
		} else if known || key == "" {
			others[title] = value
		}
	}

	rest, _ = json.Marshal(others) // cannot fail: the values were decoded from JSON
	return rest, parts, err
}

// explainKeys replaces the error of a refused JSON object if one of its unknown keys must have the file's name.
func (o parseOptions) explainKeys(text []byte, err error) error {
	obj := o.readObject(text)
	spare, _ := obj.findSpareKey()
	if obj.hasKey("name", "did", "path") || spare >= 0 || !slices.ContainsFunc(obj.keys, func(key string) bool { return !isLineKey(key) }) {
		return err
	}
	return fmt.Errorf("%w. If the files are in an array under a key, import only that array", unknownTitles(obj.titles))
}
