package rucio

import (
	"bytes"
	"slices"
	"strings"
)

// The keys with which a client makes a write depend on something. A write must never take effect without them.
const (
	KeyDryRun    = "dry_run"
	KeyIfVersion = "if_version"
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

// FindCondition returns KeyDryRun if a JSON body asks for a dry run, KeyIfVersion if it has that key elsewhere than in
// the given place, and otherwise "". It leaves errors of syntax to the body's reader.
func FindCondition(body []byte, place VersionPlace) string {
	// Most bodies need no second scan. An escape could hide a key.
	if !bytes.Contains(body, []byte(KeyDryRun)) && !bytes.Contains(body, []byte(KeyIfVersion)) && !bytes.Contains(body, []byte(`\u00`)) {
		return ""
	}
	finder := conditionFinder{jsonScanner: jsonScanner{b: body}}
	_ = finder.searchValue(place)
	return finder.found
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
	switch {
	case key == KeyDryRun, key == KeyIfVersion && place != VersionAtTop:
		raw, err := f.readRaw()
		if err != nil {
			return err
		}
		value := strings.Trim(string(raw), `"`)
		if key == KeyDryRun && value != "" && AsksForDryRun(value) || key == KeyIfVersion && string(raw) != "null" {
			f.found = key
		}
		return nil
	case slices.Contains(dataKeys, key):
		return f.skipValue()
	case key == "files" && place == VersionInFiles:
		return f.searchValue(VersionAtTop)
	}
	return f.searchValue(VersionNowhere)
}
