package rucio

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// bytesPerValue is the number of bytes that a body needs, on average, for each of its JSON values. A decoded
	// value takes up to about 160 bytes of memory, so a body takes about ten times its size.
	bytesPerValue = 16
	// In an object, each key after the first usualKeys counts as wideKeyValues values, because handlers copy and sort
	// the keys, and no limit on items applies to them.
	usualKeys, wideKeyValues = 64, 4
	// maxMetadataText is the size up to which metadata counts as one value. It is twice the limit of a DID's
	// metadata, to allow for white space and punctuation.
	maxMetadataText = 128 << 10
)

// CheckDensity refuses a JSON body that has so many small values, such as [{},{},...], that decoding would multiply
// its size. A body may have spare values, and one more per 16 bytes. CheckDensity does not report malformed JSON.
func CheckDensity(body []byte, spare int) error {
	most := spare + len(body)/bytesPerValue
	if len(body) < most {
		return nil
	}
	// Each value but the first follows a comma or a bracket, and counting characters is much faster than scanning.
	count := func(ch byte) int { return bytes.Count(body, []byte{ch}) }
	if count(',')+count('[')+count('{')+(wideKeyValues-1)*count(':') < most {
		return nil
	}
	counter := valueCounter{jsonScanner: jsonScanner{b: body}}
	_ = counter.countValue() // the decoders stop at the same error, and report it
	if counter.values > most {
		return command.Errorf(command.CodeTooManyItems,
			"the body counts as %d JSON values, and the limit for its size is %d: send it in parts (--max-items)", counter.values, most)
	}
	return nil
}

// valueCounter counts the values of a JSON text at all depths.
type valueCounter struct {
	jsonScanner
	values int
}

func (c *valueCounter) countValue() error {
	c.values++
	switch c.peekByte() {
	case '[':
		return c.readArray(func(int) error { return c.countValue() })
	case '{':
		keys := 0
		return c.readObject(func(key []byte) error {
			keys++
			if keys > usualKeys {
				c.values += wideKeyValues - 1
			}
			return c.countField(key)
		})
	default:
		return c.skipValue()
	}
}

// countField counts the value of a key. Metadata counts as one value, because honest metadata can be dense, such as
// a list of numbers. Its values stay text, and MaxKeys limits its keys.
func (c *valueCounter) countField(key []byte) error {
	before, start := c.values, c.at
	err := c.countValue()
	if (string(key) == "meta" || string(key) == "value") && c.at-start <= maxMetadataText {
		c.values = before + 1
	}
	return err
}
