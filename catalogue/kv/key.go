package kv

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// ErrKey is returned if a stored key does not parse: the store is damaged or was written by another
// program.
var ErrKey = errors.New("malformed key")

// Ref identifies a DID by the number of its scope and its name. Most keys contain it.
type Ref struct {
	Scope uint32
	Name  string
}

// AppendID appends a four-byte number, which ParseID reads.
func AppendID(b []byte, id uint32) []byte { return binary.BigEndian.AppendUint32(b, id) }

// AppendNumber appends an eight-byte number, which ParseNumber reads.
func AppendNumber(b []byte, n uint64) []byte { return binary.BigEndian.AppendUint64(b, n) }

// AppendRef appends a DID's scope number and name to a key. The name has no terminator, so it must be the last part
// of the key. ParseRef reads it.
func AppendRef(b []byte, ref Ref) []byte { return append(AppendID(b, ref.Scope), ref.Name...) }

// AppendRef0 appends a DID's scope number, its name and a zero byte to a key, so that more parts may follow.
// ParseRef0 reads it.
func AppendRef0(b []byte, ref Ref) []byte { return append(AppendRef(b, ref), 0) }

// TextKey returns a store key that consists of the table's byte followed by text, without a terminator.
func TextKey(table byte, text string) []byte { return append(TableKey(table, len(text)), text...) }

// TextKey0 returns a key prefix that consists of the table's byte, text, and a zero byte that terminates the text.
func TextKey0(table byte, text string) []byte { return append(TextKey(table, text), 0) }

// IDKey returns a store key that consists of the table's byte followed by id as four bytes.
func IDKey(table byte, id uint32) []byte { return AppendID(TableKey(table, 4), id) }

// TableKey returns the table byte as the beginning of a key, with capacity for more bytes.
func TableKey(table byte, more int) []byte {
	return append(make([]byte, 0, 1+more), table)
}

// PrefixEnd returns the first key after all keys that start with prefix, or nil, which is no bound.
func PrefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] != 0xff {
			end[i]++
			return end[:i+1]
		}
	}
	return nil
}

// ParseID reads a four-byte number and returns the rest of the key.
func ParseID(b []byte) (uint32, []byte, error) {
	if len(b) < 4 {
		return 0, nil, ErrKey
	}
	return binary.BigEndian.Uint32(b), b[4:], nil
}

// ParseNumber reads an eight-byte number and returns the rest of the key.
func ParseNumber(b []byte) (uint64, []byte, error) {
	if len(b) < 8 {
		return 0, nil, ErrKey
	}
	return binary.BigEndian.Uint64(b), b[8:], nil
}

// ParseText0 reads a text that ends with a zero byte and returns the rest of the key.
func ParseText0(b []byte) (string, []byte, error) {
	text, rest, found := bytes.Cut(b, []byte{0})
	if !found {
		return "", nil, ErrKey
	}
	return string(text), rest, nil
}

// ParseRef decodes the last part of a key as a DID's scope number and name.
func ParseRef(b []byte) (Ref, error) {
	scope, rest, err := ParseID(b)
	return Ref{scope, string(rest)}, err
}

// ParseRef0 decodes a DID's scope number and zero-terminated name from the start of b, and returns the rest of the
// key.
func ParseRef0(b []byte) (Ref, []byte, error) {
	scope, rest, err := ParseID(b)
	if err != nil {
		return Ref{}, nil, err
	}
	name, rest, err := ParseText0(rest)
	return Ref{scope, name}, rest, err
}

// TimeKey returns the prefix of keys that are ordered by a time in microseconds. A negative one counts as 0.
func TimeKey(table byte, at int64) []byte { return AppendNumber([]byte{table}, uint64(max(at, 0))) }

// LocalKey returns the store key of a value that belongs to one node, such as its last applied log index. The
// digests (hashes of the state) by which nodes are compared leave these keys out.
func LocalKey(name string) []byte { return TextKey(tableLocal, name) }

// SystemKey returns the key of a value that the whole cluster shares.
func SystemKey(name string) []byte { return TextKey(tableSystem, name) }

// SequenceKey returns the store key of a node's sequence, the record with which the state machine detects that the
// node has sent a command twice. The node's name must not contain a zero byte.
func SequenceKey(node string) []byte { return TextKey(tableSequence, node) }

// SequenceRange returns the key range that holds the sequences of all nodes. A sequence is the record with which the
// state machine detects that a node has sent a command twice.
func SequenceRange() (low, high []byte) {
	return []byte{tableSequence}, PrefixEnd([]byte{tableSequence})
}

// SharedRange returns the key range of the replicated state, which is the same on all nodes. Only the keys of
// node-local values (LocalKey) lie outside it.
func SharedRange() (low, high []byte) { return PrefixEnd([]byte{tableLocal}), nil }

// IsReference reports whether a key belongs to reference data: records that rarely change, such as accounts, RSEs
// and settings, which ReferenceCache caches. The counters and usage of RSEs are not reference data, because they
// change with every write.
func IsReference(key []byte) bool {
	if len(key) == 0 {
		return false
	}
	switch key[0] {
	case TableRSECounter, TableRSEUsage, TableRSESpace:
		return false
	case tableSystem:
		return string(key[1:]) == systemSchema || bytes.HasPrefix(key[1:], []byte(systemSetting)) || isListOption(key[1:])
	default:
		return key[0] >= TableAccount && key[0] <= TableCopyLimit
	}
}

// IsDID reports whether a key is that of a DID record.
func IsDID(key []byte) bool { return len(key) > 0 && key[0] == TableDID }

// IsCounter reports whether a key is that of the counters of an RSE.
func IsCounter(key []byte) bool { return len(key) > 0 && key[0] == TableRSECounter }
