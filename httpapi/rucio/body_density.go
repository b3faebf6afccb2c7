package rucio

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// bytesPerValue is the number of bytes that a body needs, on average, for each of its JSON values. A decoded
	// value takes up to about 160 bytes of memory, so a body takes about ten times its size.
	bytesPerValue = 16
	// maxMetadataKeys bounds the number of keys of a DID's metadata. No more fit into its 64 KiB.
	maxMetadataKeys = 20_000
	// valueMemory is the most memory, in bytes, that a decoded value takes beside its text.
	valueMemory = 160
)

// DecodedSize estimates the memory, in bytes, that a JSON body needs beside itself while it is decoded and becomes a
// command. Its texts are copied twice for that.
func DecodedSize(body []byte) int64 {
	return 2*int64(len(body)) + valueMemory*int64(maxValues(body))
}

// maxValues returns an upper bound of the number of values inside a JSON text. Each follows a comma or a bracket, and
// counting characters is much faster than scanning.
func maxValues(body []byte) int {
	return bytes.Count(body, []byte{','}) + bytes.Count(body, []byte{'['}) + bytes.Count(body, []byte{'{'})
}

// CheckDensity refuses a JSON body that has so many small values, such as [{},{},...], that decoding would multiply
// its size. A body may have spare values, and one more per 16 bytes. CheckDensity does not report malformed JSON.
func CheckDensity(body []byte, spare int) error {
	most := spare + len(body)/bytesPerValue
	if len(body) < most || maxValues(body) < most {
		return nil
	}
	if values := countValues(body).values; values > most {
		return command.Errorf(command.CodeTooManyItems,
			"the body counts as %d JSON values, and the limit for its size is %d: send it in parts (--max-items)", values, most)
	}
	return nil
}

// valueCounter counts the values and keys of a JSON text at all depths.
type valueCounter struct {
	jsonScanner
	values, keys int
}

// countValues counts up to the first syntax error. The decoders stop at the same error, and report it.
func countValues(body []byte) *valueCounter {
	c := &valueCounter{b: body}
	_ = c.countValue()
	return c
}

func (c *valueCounter) countValue() error {
	c.values++
	switch c.peekByte() {
	case '[':
		return c.readArray(func(int) error { return c.countValue() })
	case '{':
		return c.readObject(c.countField)
	default:
		return c.skipValue()
	}
}

// countField counts the value of a key. Metadata counts as one value, because honest metadata can be dense, such as
// a list of numbers. Its values stay text, and MaxKeys limits its keys.
func (c *valueCounter) countField(key []byte) error {
	c.keys++
	values, keys := c.values, c.keys
	isMetadata := string(key) == "meta" || string(key) == "value" || string(key) == "parents_metadata"
	err := c.countValue()
	if isMetadata && c.keys-keys <= maxMetadataKeys {
		c.values = values + 1
	}
	return err
}
