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

// isShort reports whether an event is encoded as a shortChange.
func (n *changeNames) isShort(c *Change) bool {
	if !n.indexesKey(c) || c.Key == "" {
		return false
	}
	return *c == Change{Kind: DIDChanged, Ref: n.ref, Key: c.Key, Value: c.Value} && c.Ref != kv.Ref{}
}

func (n *changeNames) appendShort(b []byte, c *Change) []byte {
	b = n.appendKey(append(b, shortChange), c)
	return kv.AppendString(b, c.Value)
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
	if index, isKnown := n.keys[c.Key]; isKnown {
		return binary.AppendUvarint(b, index)
	}

	if n.keys == nil {
		n.keys = map[string]uint64{}
	}
	index := uint64(len(n.keys))
	n.keys[c.Key] = index
	return kv.AppendString(binary.AppendUvarint(b, index), c.Key)
}

// readKey reads the key of an event whose kind has been read.
func (c *Record) readKey(e *Change) string {
	if !c.names.indexesKey(e) {
		return c.r.Text()
	}

	index := c.r.Uvarint()
	if index > uint64(len(c.keys)) {
		c.r.Fail()
		return ""
	}
	if index == uint64(len(c.keys)) {
		c.keys = append(c.keys, c.r.Text())
	}
	return c.keys[index]
}
