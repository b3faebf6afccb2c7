package rucio

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
)

// The keys with which a client makes a write depend on something. A write must never take effect without them.
const (
	KeyDryRun     = "dry_run"
	KeyIfVersion  = "if_version"
	KeyKeepCopies = "keep_copies"
)

// VersionPlace says where in its body a route honours KeyIfVersion.
type VersionPlace uint8

// The places of KeyIfVersion.
const (
	VersionNowhere VersionPlace = iota
	VersionAtTop
	VersionInFiles // in each item of the list "files"
)

// dataKeys are the keys of a body below which the client chooses the names of keys.
var dataKeys = []string{"meta", "parents_metadata", "value", "attributes", "extended_attributes", "filter"}

// AsksForDryRun reports whether a value of KeyDryRun in a query is anything but a plain no.
func AsksForDryRun(value string) bool {
	return !slices.Contains([]string{"false", "0", "no", "off", "none", "null"}, strings.ToLower(value))
}

// ConditionOf returns the condition that a key spells, in any case and with any hyphens or underscores, or "".
func ConditionOf(key string) string {
	switch strings.ToLower(strings.ReplaceAll(strings.ReplaceAll(key, "_", ""), "-", "")) {
	case "dryrun":
		return KeyDryRun
	case "ifversion":
		return KeyIfVersion
	case "keepcopies":
		return KeyKeepCopies
	}
	return ""
}

// Restricts reports whether a condition with the given value could prevent a write.
func Restricts(condition, value string) bool {
	switch condition {
	case KeyDryRun:
		return AsksForDryRun(value)
	case KeyKeepCopies:
		return value != "0"
	}
	return condition == KeyIfVersion
}

// FindCondition returns the key, as it is spelled, of a condition that restricts the write of a JSON body, or "". It
// skips KeyIfVersion in the given place, and leaves errors of syntax to the body's reader.
func FindCondition(body []byte, place VersionPlace) string {
	if !mayHaveCondition(body) {
		return ""
	}
	finder := conditionFinder{b: body}
	_ = finder.searchValue(place)
	return finder.found
}

// FindConditionInText is FindCondition for a body that is not JSON, such as a form, or JSON with the wrong quotation
// marks. It takes the word after a condition as its value.
func FindConditionInText(body []byte) string {
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' && r != '-' }
	key := ""
	for word := range strings.FieldsFuncSeq(string(body), separates) {
		if Restricts(ConditionOf(key), word) {
			return key
		}
		key = word
	}
	if ConditionOf(key) != "" {
		return key
	}
	return ""
}

// mayHaveCondition reports whether a key of a JSON body may end like a condition. It saves most bodies a second scan.
func mayHaveCondition(body []byte) bool {
	for rest := body; ; {
		end := bytes.IndexByte(rest, ':')
		if end < 0 {
			return bytes.Contains(body, []byte(`\u00`)) // an escape could hide a key
		}
		key := rest
		rest = rest[end+1:]
		for end > 0 && key[end-1] <= '"' { // white space and the closing quotation mark
			end--
		}
		if end < 3 {
			continue
		}
		const lower = 0x20
		switch string([]byte{key[end-3] | lower, key[end-2] | lower, key[end-1] | lower}) {
		case "run", "ion", "ies":
			return true
		}
	}
}

type conditionFinder struct {
	jsonScanner
	found string
}

// searchValue searches the next value. place is relative to that value, or to its items if it is a list.
func (f *conditionFinder) searchValue(place VersionPlace) error {
	switch f.peekByte() {
	case '[':
		return f.readArray(func(int) error { return f.searchValue(place) })
	case '{':
		return f.readObject(func(key []byte) error { return f.searchField(string(key), place) })
	}
	return f.skipValue()
}

func (f *conditionFinder) searchField(key string, place VersionPlace) error {
	switch condition := ConditionOf(key); {
	case key == KeyIfVersion && place == VersionAtTop, slices.Contains(dataKeys, key):
		return f.skipValue()
	case key != condition && f.peekByte() == '{':
		// The key may be a name, such as the RSE DRY_RUN in an import.
	case condition != "":
		raw, err := f.readRaw()
		if err != nil {
			return err
		}
		value := strings.Trim(string(plainInteger(raw)), `"`)
		unset := string(raw) == "null" || condition == KeyDryRun && value == ""
		if !unset && Restricts(condition, value) {
			f.found = key
		}
		return nil
	case key == "files" && place == VersionInFiles:
		return f.searchValue(VersionAtTop)
	}
	return f.searchValue(VersionNowhere)
}
