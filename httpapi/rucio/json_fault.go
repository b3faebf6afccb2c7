package rucio

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// byteOrderMarks are those of UTF-8 and UTF-16. They also begin that of little-endian UTF-32.
var byteOrderMarks = []string{"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}

// describeFault says where a text stops being JSON in UTF-8. It copies nothing, and quotes nothing, because the text
// may be large or hold a password.
func describeFault(text []byte) string {
	if len(text) == 0 {
		return "the body is empty"
	}
	for _, mark := range byteOrderMarks {
		if bytes.HasPrefix(text, []byte(mark)) {
			return "it begins with a byte order mark, so send UTF-8 without one"
		}
	}
	if !utf8.Valid(text) {
		return faultAt(text, validUTF8Length(text))
	}

	if names.IsNestedDeeper(text, maxJSONDepth-1) {
		return fmt.Sprintf("it has at least %d lists or objects inside each other, and a metadata value may have %d", maxJSONDepth, names.MaxMetadataDepth)
	}

	// Unmarshal checks the syntax of the whole text before it decodes anything.
	syntax, found := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(struct{})))
	if !found {
		return "the position of the error is unknown"
	}

	// In a text that ends too early, the offset may be the start of the last token, and so 0.
	if endsTooEarly(text) {
		return faultAtEnd(text, len(text)-1)
	}

	// The offset lies behind the wrong character.
	offset := max(int(syntax.Offset)-1, 0)
	for !utf8.RuneStart(text[offset]) {
		offset--
	}

	if offset == len(text)-1 {
		return faultAtEnd(text, offset)
	}
	return faultAt(text, offset)
}

// endsTooEarly reports whether a text ends before its first JSON value does. The decoder does not copy a bytes.Buffer.
func endsTooEarly(text []byte) bool {
	_, err := jsontext.NewDecoder(bytes.NewBuffer(text), json.DefaultOptionsV1()).ReadValue()
	return errors.Is(err, io.ErrUnexpectedEOF)
}

func faultAtEnd(text []byte, offset int) string {
	return "the error is at the end, at " + describePosition(text, offset)
}

// hasOnlyLetters reports whether a text has only letters. A position says nothing about such a text.
func hasOnlyLetters(text []byte) bool {
	return len(text) > 0 && len(bytes.TrimLeftFunc(text, unicode.IsLetter)) == 0
}

func faultAt(text []byte, offset int) string {
	return "the error is at " + describePosition(text, offset)
}

// describePosition returns the line, column and byte of an offset. All count from 1, and a column is a character.
func describePosition(text []byte, offset int) string {
	before := text[:offset]
	line, column := 1+bytes.Count(before, []byte{'\n'}), 1

	// utf8.RuneCount would copy a line that is not ASCII.
	for _, b := range before[bytes.LastIndexByte(before, '\n')+1:] {
		if utf8.RuneStart(b) {
			column++
		}
	}
	return fmt.Sprintf("line %d, column %d (byte %d)", line, column, offset+1)
}

// validUTF8Length returns the offset of the first byte that is not UTF-8, or the length of the text.
func validUTF8Length(text []byte) (offset int) {
	for offset < len(text) {
		r, size := utf8.DecodeRune(text[offset:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		offset += size
	}
	return offset
}
