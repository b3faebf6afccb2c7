package kv

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// This file stores a value of megabytes in parts, from feature level 16 on. Pebble never splits a value, and a
// compaction holds a block of each of several dozen table files.
//
// The first part stays under the value's own key. Only a value of exactly partBytes can have further parts, so the
// values of earlier levels need no mark.

// partBytes must never change.
const partBytes = 64 << 10

func partKey(key []byte, number uint16) []byte {
	return binary.BigEndian.AppendUint16(append([]byte{TableValuePart}, key...), number)
}

// PutLong stores a value, and deletes the parts of the key's earlier value.
func PutLong(tx Writer, key, value []byte) error {
	if err := deleteParts(tx, key); err != nil {
		return err
	}
	first := len(value)
	if first > partBytes {
		splits, err := Reached(tx, Level16)
		if err != nil {
			return err
		}
		if splits {
			first = partBytes
		}
	}
	tx.Put(key, value[:first])
	number := uint16(0)
	for part := range slices.Chunk(value[first:], partBytes) {
		tx.Put(partKey(key, number), part)
		number++
	}
	return nil
}

// CompleteLong returns the whole value of a key, given the bytes that are stored under the key itself.
func CompleteLong(v View, key, first []byte) ([]byte, error) {
	if len(first) != partBytes {
		return first, nil
	}
	whole := bytes.Clone(first)
	err := eachPart(v, key, func(_, part []byte) { whole = append(whole, part...) })
	return whole, err
}

// DeleteLong deletes a value with its parts.
func DeleteLong(tx Writer, key []byte) error {
	tx.Delete(key)
	return deleteParts(tx, key)
}

func deleteParts(tx Writer, key []byte) error {
	return eachPart(tx, key, func(place, _ []byte) { tx.Delete(place) })
}

// eachPart uses lookups instead of a scan, so that Bloom filters serve the usual value, which has no parts.
func eachPart(v View, key []byte, visit func(place, part []byte)) error {
	for number := uint16(0); ; number++ {
		place := partKey(key, number)
		part, found, err := v.Get(place)
		if err != nil {
			return err
		}
		if !found {
			return nil
		}
		visit(place, part)
	}
}
