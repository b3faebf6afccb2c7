package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// checkKeysDiffer returns an error if an object within a JSON value has two values for a key, because the decoder would keep
// only the last value. The text must be valid JSON.
func (o parseOptions) checkKeysDiffer(text []byte) error {
	type member struct{ key, rest []byte }
	keys := make([]member, 0, 16) // of the objects that are open
	starts := make([]int, 0, 4)   // the index of each such object's first key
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
			if len(starts) == 1 && len(o.meta)+len(o.renamings) == 0 {
				latest = bytes.ToLower(latest)
			}
			keys = append(keys, member{latest, text[at+1:]})
		case '{':
			starts = append(starts, len(keys))
		case '}':
			first := starts[len(starts)-1]
			slices.SortStableFunc(keys[first:], func(a, b member) int { return bytes.Compare(a.key, b.key) })
			for n := first + 1; n < len(keys); n++ {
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

// checkAlgorithms refuses a checksum of another algorithm in a JSON object, and reports whether a checksum is called
// a SHA-256.
func (o parseOptions) checkAlgorithms(all map[string]json.RawMessage, titles []string) (calledSHA256 bool, err error) {
	isChecksum := func(n int) bool {
		meaning := o.meaningOf(titles, n)
		c, _ := columnOf(meaning)
		return c.kind == columnChecksum || isSHA256Title(meaning)
	}
	for n := range titles {
		if !isChecksum(n) {
			continue
		}
		sum := listing.FindAlgorithmColumns(titles, n, isChecksum).Label(titles, n, func(n int) string { return strings.Trim(string(all[titles[n]]), `"`) })
		isCalled, err := checkAlgorithm(sum, o.findRenaming(titles, n))
		if err != nil {
			return false, err
		}
		calledSHA256 = calledSHA256 || isCalled
	}
	return calledSHA256, nil
}

// splitObject applies Config.Columns to the keys of a JSON object, and then splits it into the fields of a line and
// the other parts.
func (o parseOptions) splitObject(text []byte) (rest []byte, parts objectParts, err error) {
	var all map[string]json.RawMessage
	// Return invalid JSON unchanged: the decoder that reads it next reports the error.
	if len(o.meta)+len(o.renamings) == 0 && !mayHaveSpareKey(text) || json.Unmarshal(text, &all) != nil {
		return text, parts, nil
	}
	parts.location = o.takeSpareKey(all, slices.Sorted(maps.Keys(all)))
	titles, others := slices.Sorted(maps.Keys(all)), map[string]json.RawMessage{}
	meta := map[string]any{}
	parts.meta = meta
	parts.calledSHA256, err = o.checkAlgorithms(all, titles)
	for n, title := range titles {
		value := all[title]
		if r := o.findRenaming(titles, n); r != nil {
			title, r.used = r.meaning, true
			if title == "" {
				continue
			}
		}
		known := isLineKey(title)
		key := o.metaKey(title, known && !isSHA256Title(title))
		if known {
			title = strings.ToLower(title) // the decoder ignores case
		}
		if earlier, _ := meta[key].(json.RawMessage); isLost(others[title], value) || isLost(earlier, value) {
			return nil, parts, repeatedKey(title)
		}
		if key != "" && !bytes.Equal(value, []byte("null")) {
			meta[key], err = value, cmp.Or(err, o.checkControl(key))
		}
		if o.isURLKey(titles, n) && json.Unmarshal(value, &parts.url) == nil {
			parts.urlIsMeta = key != ""
		} else if known || key == "" {
			others[title] = value
		}
	}
	rest, _ = json.Marshal(others) // cannot fail: the values were decoded from JSON
	return rest, parts, err
}

func isLineKey(key string) bool {
	text, _ := json.Marshal(map[string]any{key: nil})
	return decodeStrictly(text, &line{}) == nil
}

// explainKeys replaces the error of a refused JSON object if one of its unknown keys must have the file's name.
func (o parseOptions) explainKeys(text []byte, err error) error {
	var all map[string]json.RawMessage
	_ = json.Unmarshal(text, &all) // invalid JSON has no keys, and keeps its error
	titles := slices.Sorted(maps.Keys(all))
	if o.hasNameKey(titles) || o.takeSpareKey(all, titles) != "" {
		return err
	}
	for n := range titles {
		if !isLineKey(o.meaningOf(titles, n)) {
			return fmt.Errorf("%w. If the files are in an array under a key, import only that array", unknownTitles(titles))
		}
	}
	return err
}

// hasNameKey reports whether one of the keys of a JSON object stands for the file's name.
func (o parseOptions) hasNameKey(titles []string) bool {
	return o.hasKey(titles, "name", "did", "path")
}

// isURLKey reports whether a key of a JSON object stands for url, and no other key says where the file is.
func (o parseOptions) isURLKey(titles []string, n int) bool {
	return strings.EqualFold(o.meaningOf(titles, n), titleURL) && n == o.findSpareTitle(titles, titleURL) &&
		!o.hasKey(titles, "pfn", "path", "replicas", "rses")
}

// hasKey reports whether one of the keys of a JSON object has one of the meanings.
func (o parseOptions) hasKey(titles []string, meanings ...string) bool {
	for n := range titles {
		if slices.Contains(meanings, strings.ToLower(o.meaningOf(titles, n))) {
			return true
		}
	}
	return false
}
