package command

import (
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file decodes the protobuf payloads of commands. It reads their metadata itself, because the library
// fills maps by reflection, and leaves all other fields to the library.

// smallMessage is the size up to which a message has too little metadata to be worth a second pass.
const smallMessage = 256

// UnmarshalPayload decodes b into an empty message, with the result of proto.Unmarshal. Only the payload
// of a command.Once aliases b.
func UnmarshalPayload(b []byte, into proto.Message) error {
	if len(b) > smallMessage && merge(b, into) {
		return nil
	}
	return proto.Unmarshal(b, into) // it resets the message, and words the error
}

// merge adds the fields in b to a message, and reports whether they are valid. Decoding the parts of an encoding one after
// the other equals decoding all of it, so the library gets each run of fields that merge does not read.
func merge(b []byte, into proto.Message) bool {
	unread := b
	for len(b) > 0 {
		number, value, size := nextField(b)
		if size < 0 {
			return false
		}
		metadata := metadataOf(into, number)
		var child protoreflect.FieldDescriptor
		if len(value) > smallMessage {
			child = messageField(into, number)
		}
		once, isOnce := into.(*Once)
		isWrapped := isOnce && number == oncePayload
		if metadata == nil && child == nil && !isWrapped {
			b = b[size:]
			continue
		}
		if !mergeByLibrary(unread[:len(unread)-len(b)], into) {
			return false
		}
		switch {
		case isWrapped:
			once.Payload = slices.Clip(value)
		case metadata != nil:
			size = readEntries(b, number, metadata)
		case !merge(value, addChild(into, child)):
			return false
		}
		if size == 0 { // an unusual entry
			return mergeByLibrary(b, into)
		}
		b = b[size:]
		unread = b
	}
	return mergeByLibrary(unread, into)
}

func mergeByLibrary(b []byte, into proto.Message) bool {
	return len(b) == 0 || proto.UnmarshalOptions{Merge: true, AllowPartial: true}.Unmarshal(b, into) == nil
}

// nextField returns the first field of b and its size, which is negative if the field is malformed. The number is 0 unless the
// field has a length, as texts and messages have.
func nextField(b []byte) (number protowire.Number, value []byte, size int) {
	number, wire, tagSize := protowire.ConsumeTag(b)
	if tagSize < 0 {
		return 0, nil, tagSize
	}
	if wire == protowire.BytesType {
		value, size = protowire.ConsumeBytes(b[tagSize:])
	} else {
		number, size = 0, protowire.ConsumeFieldValue(number, wire, b[tagSize:])
	}
	if size < 0 {
		return 0, nil, size
	}
	return number, value, tagSize + size
}

// readEntries adds the entries at the start of b to a map, and returns their size. It stops at another field, and at an entry
// that is not a key followed by a value. All keys and values share one copy of the entries.
func readEntries(b []byte, number protowire.Number, into *map[string]string) int {
	count, end := 0, 0
	for end < len(b) {
		next, _, size := nextField(b[end:])
		if next != number {
			break
		}
		count, end = count+1, end+size
	}
	if *into == nil {
		*into = make(map[string]string, min(count, mostPresized))
	}
	all := string(b[:end])
	for at := 0; at < end; {
		_, entry, size := nextField(b[at:])
		first, key, keySize := nextField(entry)
		if first != 1 {
			return at
		}
		second, value, valueSize := nextField(entry[keySize:])
		if second != 2 || keySize+valueSize != len(entry) || !utf8.Valid(key) || !utf8.Valid(value) {
			return at
		}
		at += size
		keyEnd := at - valueSize
		(*into)[all[keyEnd-len(key):keyEnd]] = all[at-len(value) : at]
	}
	return end
}

// mostPresized bounds the initial size of a map, because all entries may have the same key.
const mostPresized = 1024
