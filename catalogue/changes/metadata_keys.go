package changes

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Since feature level 20, a feed record spells out each metadata key only once. A DIDChanged event has the key's index
// among those that the record has named, followed by the key on its first use.

// shortChange takes the place of the kind and the flags in the most frequent event: a DIDChanged with only a key and a
// value, for the DID of the previous event. No Kind has this number.
const shortChange = 13

// KeyChange returns the event for a metadata key of a DID that has a new JSON value, or "" if the key was removed.
func KeyChange(ref kv.Ref, key, value string) Change {
	return Change{Kind: DIDChanged, Ref: ref, Key: key, Value: value}
}

// isShort reports whether an event is encoded as a shortChange.
func (n *changeNames) isShort(c *Change) bool {
	return n.shortens(c.Ref, c.Key) && *c == KeyChange(c.Ref, c.Key, c.Value)
}

// shortens reports whether a KeyChange is encoded as a shortChange.
func (n *changeNames) shortens(ref kv.Ref, key string) bool {
	return n.format >= formatIndexedKeys && key != "" && ref == n.ref && ref != kv.Ref{}
}

func (n *changeNames) appendShort(b []byte, key, value string) []byte {
	b = n.keys.appendIndex(append(b, shortChange), key)
	return kv.AppendString(b, value)
}

func (c *Record) readShort() Change {
	e := Change{Kind: DIDChanged, Ref: c.names.ref}
	e.Key = c.readKey(&e)
	e.Value = c.r.Text()
	return e
}

// indexesKey reports whether the key of an event is encoded as an index.
func (n *changeNames) indexesKey(c *Change) bool {
	return n.format >= formatIndexedKeys && c.Kind == DIDChanged
}

// appendKey appends the key of an event that has one.
func (n *changeNames) appendKey(b []byte, c *Change) []byte {
	if !n.indexesKey(c) {
		return kv.AppendString(b, c.Key)
	}
	return n.keys.appendIndex(b, c.Key)
}

// keyTable has the metadata keys that a record has named. Only the encoder uses indexes and next.
type keyTable struct {
	keys    []string
	indexes map[string]int
	next    int // the index after that of the previous event
}

// appendIndex appends the index of a key, and the key if it is new. The files of a command usually have the same keys, so
// it tries the next one first.
func (t *keyTable) appendIndex(b []byte, key string) []byte {
	index, isKnown := t.next, t.next < len(t.keys) && t.keys[t.next] == key
	if !isKnown {
		index, isKnown = t.indexes[key]
	}

	if !isKnown {
		if t.indexes == nil {
			t.indexes = map[string]int{}
		}
		index = len(t.keys)
		t.keys, t.indexes[key] = append(t.keys, key), index
	}

	t.next = index + 1
	b = binary.AppendUvarint(b, uint64(index))
	if isKnown {
		return b
	}
	return kv.AppendString(b, key)
}

// readKey reads the key of an event whose kind has been read.
func (c *Record) readKey(e *Change) string {
	if !c.names.indexesKey(e) {
		return c.r.Text()
	}

	t, index := &c.names.keys, c.r.Uvarint()
	if index > uint64(len(t.keys)) {
		c.r.Fail()
		return ""
	}
	if index == uint64(len(t.keys)) {
		t.keys = append(t.keys, c.r.Text())
	}
	return t.keys[index]
}
