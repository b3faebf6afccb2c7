package command

import (
	"bytes"
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"unicode/utf8"
)

// Metadata is the metadata of a DID as a record, in the format in which the catalogue stores it: MetadataFormat, the
// number of keys, and each key with its JSON value, in ascending order of key. Metadata without keys has no bytes.
//
// The methods read a malformed record up to its fault. PackMetadata refuses a command that has such a record.
type Metadata []byte

// MetadataFormat is the first byte of a metadata record.
const MetadataFormat = 1

// BeginMetadata appends the start of a record with a number of keys. AppendMetadataEntry must follow for each of them.
func BeginMetadata(b []byte, keys int) []byte {
	return binary.AppendUvarint(append(b, MetadataFormat), uint64(keys))
}

// AppendMetadataEntry appends a key and its value to a record.
func AppendMetadataEntry[T string | []byte](b []byte, key, value T) []byte {
	return AppendBytes(AppendBytes(b, key), value)
}

// MetadataOf returns the record of JSON values by key.
func MetadataOf(values map[string]string) Metadata {
	if len(values) == 0 {
		return nil
	}

	keys, size := make([]string, 0, len(values)), 0
	for key, value := range values {
		keys = append(keys, key)
		size += len(key) + len(value)
	}
	slices.Sort(keys)

	record := BeginMetadata(make([]byte, 0, size+MetadataOverhead(len(keys))), len(keys))
	for _, key := range keys {
		record = AppendMetadataEntry(record, key, values[key])
	}
	return record
}

// MetadataOverhead returns the number of bytes that a record usually needs at most, beside its keys and values.
func MetadataOverhead(keys int) int { return 4 + 3*keys }

// open returns the number of keys, and a reader at the first of them.
func (m Metadata) open() (keys int, r FieldReader) {
	if len(m) == 0 || m[0] != MetadataFormat {
		return 0, FieldReader{Bad: true}
	}

	r.Rest = m[1:]
	keys = r.Count(2)
	return keys, r
}

// Len returns the number of keys.
func (m Metadata) Len() int {
	keys, _ := m.open()
	return keys
}

// All returns the keys and their values in ascending order of key. They alias the record.
func (m Metadata) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		keys, r := m.open()
		for range keys {
			key, value := r.Bytes(), r.Bytes()
			if r.Bad || !yield(key, value) {
				return
			}
		}
	}
}

// Find returns the JSON value of a key, or false.
func (m Metadata) Find(wanted string) (string, bool) {
	for key, value := range m.All() {
		if string(key) == wanted {
			return string(value), true
		}
		if string(key) > wanted {
			break
		}
	}
	return "", false
}

// Get returns the JSON value of a key, or "".
func (m Metadata) Get(key string) string {
	value, _ := m.Find(key)
	return value
}

// Map returns the JSON values by key, or nil if there are none.
func (m Metadata) Map() map[string]string {
	if len(m) == 0 {
		return nil
	}

	values := make(map[string]string, m.Len())
	for key, value := range m.All() {
		values[string(key)] = string(value)
	}
	return values
}

// With returns a record that has the keys of both. If both have a key, the value in later counts.
func (m Metadata) With(later Metadata) Metadata {
	if len(m) == 0 {
		return later
	}

	values := m.Map()
	maps.Copy(values, later.Map())
	return MetadataOf(values)
}

// Without returns a record that lacks some keys.
func (m Metadata) Without(keys ...string) Metadata {
	values := m.Map()
	for _, key := range keys {
		delete(values, key)
	}
	return MetadataOf(values)
}

// isValid reports whether MetadataOf could have made the record from texts in UTF-8.
func (m Metadata) isValid() bool {
	if len(m) == 0 {
		return true
	}

	keys, r := m.open()
	entries, textBytes := r.Rest, 0
	var previous []byte
	for i := range keys {
		key, value := r.Bytes(), r.Bytes()
		if i > 0 && bytes.Compare(previous, key) >= 0 {
			return false
		}
		previous = key
		textBytes += len(key) + len(value)
	}
	if keys == 0 || r.Bad || len(r.Rest) > 0 {
		return false
	}

	// A length of one byte is an ASCII character, so one check can cover all texts.
	if hasShortLengths := len(entries) == textBytes+2*keys; hasShortLengths {
		return utf8.Valid(entries)
	}
	for key, value := range m.All() {
		if !utf8.Valid(key) || !utf8.Valid(value) {
			return false
		}
	}
	return true
}
