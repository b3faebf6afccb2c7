package rucio

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// ReadMetadata returns the field "meta", with compact values. It returns nil if the field is missing, null or an empty
// list.
func ReadMetadata(item Object) (command.Metadata, error) {
	const key = "meta"
	if !item.Has(key) || string(item[key]) == "[]" {
		return nil, nil
	}

	scanner := jsonScanner{b: item[key]}
	if scanner.peekByte() != '{' {
		return nil, command.Errorf(command.CodeInvalidObject, "'%s' must be an object, not %s", key, Abridge(item[key]))
	}
	return scanner.readMetadata(compactValue)
}

// MetadataWithKey returns metadata with one key, whose value is compact JSON.
func MetadataWithKey(key, value string) (command.Metadata, error) {
	var p metadataPacker
	if err := p.add([]byte(key), []byte(value)); err != nil {
		return nil, err
	}
	return p.finish(), nil
}

// readMetadata reads the next object as metadata, and passes its values through convert.
func (s *jsonScanner) readMetadata(convert func(json.RawMessage) ([]byte, error)) (command.Metadata, error) {
	err := s.readObject(func(key []byte) error {
		raw, err := s.readRaw()
		if err != nil {
			return err
		}
		value, err := convert(raw)
		if err != nil {
			return err
		}
		return s.metadata.add(key, value)
	})
	if err != nil {
		return nil, err
	}
	return s.metadata.finish(), nil
}

// valueAsSent returns a JSON value with its white space.
func valueAsSent(value json.RawMessage) ([]byte, error) { return value, nil }

// compactValue returns a JSON value without insignificant white space. It does not parse a string, or a value that has no
// white space at all.
func compactValue(value json.RawMessage) ([]byte, error) {
	if value[0] == '"' || !bytes.ContainsAny(value, " \t\r\n") {
		return value, nil
	}
	compact, err := CompactJSON(value)
	return []byte(compact), err
}

// metadataPacker makes the records of all metadata that requests write. The items of a request usually have the same keys
// in the same order, so it sorts those only once. The zero value is ready to use.
type metadataPacker struct {
	entries  []metadataEntry // of the current item, as they were sent
	previous []metadataEntry // of the previous item
	order    []int           // the positions in previous that its record has, in ascending order of key
}

type metadataEntry struct{ key, value []byte }

// add adds a key to the current item, and keeps both slices. It refuses more keys than a DID can have, because a key
// takes many times its size until apply refuses it.
func (p *metadataPacker) add(key, value []byte) error {
	if len(p.entries) == maxMetadataKeys {
		return command.Errorf(command.CodeTooManyItems, "the metadata has more than %d keys, and a DID may have %d bytes", maxMetadataKeys, did.MaxMetadataBytes)
	}
	if err := names.CheckMetadataDepth(key, value); err != nil {
		return err
	}

	p.entries = append(p.entries, metadataEntry{key, value})
	return nil
}

// finish returns the record of the current item, and begins the next item.
func (p *metadataPacker) finish() command.Metadata {
	entries := p.entries
	if len(entries) == 0 {
		return nil
	}

	if !slices.EqualFunc(entries, p.previous, func(a, b metadataEntry) bool { return bytes.Equal(a.key, b.key) }) {
		p.sortKeys()
	}
	p.entries, p.previous = p.previous[:0], entries

	size := command.MetadataOverhead(len(p.order))
	for _, i := range p.order {
		size += len(entries[i].key) + len(entries[i].value)
	}

	record := command.BeginMetadata(make([]byte, 0, size), len(p.order))
	for _, i := range p.order {
		record = command.AppendMetadataEntry(record, entries[i].key, entries[i].value)
	}
	return record
}

// sortKeys computes the order of the current item. Of equal keys, the last one counts.
func (p *metadataPacker) sortKeys() {
	p.order = p.order[:0]
	for i := range slices.Backward(p.entries) {
		p.order = append(p.order, i)
	}

	compare := func(a, b int) int { return bytes.Compare(p.entries[a].key, p.entries[b].key) }
	slices.SortStableFunc(p.order, compare)
	p.order = slices.CompactFunc(p.order, func(a, b int) bool { return compare(a, b) == 0 })
}
