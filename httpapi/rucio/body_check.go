package rucio

import (
	"bytes"
	"strconv"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/command"
)

// MaxKeys is the maximum total number of keys in all JSON objects of a body. Each key costs a microsecond and a
// hundred bytes, even if it is not read. A bulk request of 10,000 files with 32 metadata keys each has 400,000 keys.
const MaxKeys = 500_000

// CheckBody returns an error if a JSON body has more than maxKeys keys, is not valid UTF-8 or escapes half of a
// surrogate pair. The JSON decoder would silently replace such invalid text with U+FFFD, which could change the
// name of a file.
func CheckBody(body []byte, maxKeys int) error {
	if bytes.Count(body, []byte{':'}) > maxKeys && countValues(body).keys > maxKeys {
		return command.Errorf(command.CodeTooManyItems, "the objects of the body have more than %d keys: send it in parts", maxKeys)
	}
	if !utf8.Valid(body) {
		return command.Errorf(command.CodeInvalidJSON, "the body is not valid UTF-8: %s", describeFault(body))
	}
	if at := indexLoneSurrogate(body); at >= 0 {
		return command.Errorf(command.CodeInvalidJSON, "the body has half of a surrogate pair, which is not a character: %s", faultAt(body, at))
	}
	return nil
}

// indexLoneSurrogate returns the offset of the first escape for half of a surrogate pair without the other half, or -1.
// It need not track strings, because JSON has no backslash outside them.
func indexLoneSurrogate(body []byte) int {
	for at := bytes.IndexByte(body, '\\'); at >= 0 && at+1 < len(body); {
		next := at + 2
		switch unit, ok := escapedUnit(body[at:]); {
		case ok && isHighSurrogate(unit):
			low, paired := escapedUnit(body[at+6:])
			if !paired || !isLowSurrogate(low) {
				return at
			}
			next = at + 12
		case ok && isLowSurrogate(unit):
			return at
		}
		step := bytes.IndexByte(body[min(next, len(body)):], '\\')
		if step < 0 {
			return -1
		}
		at = next + step
	}
	return -1
}

// escapedUnit returns the number in an escape such as \u00e9 at the beginning of a text.
func escapedUnit(text []byte) (unit uint16, ok bool) {
	if len(text) < 6 || text[0] != '\\' || text[1] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(text[2:6]), 16, 16)
	return uint16(n), err == nil
}

func isHighSurrogate(unit uint16) bool { return unit>>10 == 0xd800>>10 }
func isLowSurrogate(unit uint16) bool  { return unit>>10 == 0xdc00>>10 }
