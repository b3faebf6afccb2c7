package listing

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// member is a key of a JSON object with its value.
type member struct {
	key   string
	value []byte // as JSON
}

// splitObject returns the members of a valid JSON value, or none if it is not an object. Unlike a map, the result
// keeps their order and repeated keys, as a header does.
func splitObject(text []byte) (members []member) {
	if text[0] != '{' {
		return nil
	}

	members = make([]member, 0, 8) // enough for an object of rclone
	depth, start, colon := 0, 1, 0
	endMember := func(end int) {
		if colon > start {
			members = append(members, member{textOf(bytes.TrimSpace(text[start:colon])), bytes.TrimSpace(text[colon+1 : end])})
		}
		start = end + 1
	}

	for at := 1; at < len(text)-1; at++ {
		switch c := text[at]; {
		case c == '"':
			at = findClosingQuote(text, at)
		case c == '{', c == '[':
			depth++
		case c == '}', c == ']':
			depth--
		case c == ':' && depth == 0:
			colon = at
		case c == ',' && depth == 0:
			endMember(at)
		}
	}
	endMember(len(text) - 1)
	return members
}

func findClosingQuote(text []byte, opening int) int {
	at := opening + 1
	for ; text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return at
}

// textOf returns the content of a valid JSON string, and any other value as it is written.
func textOf(value []byte) (text string) {
	switch {
	case value[0] != '"':
		return string(value)
	case bytes.IndexByte(value, '\\') < 0 && utf8.Valid(value):
		return string(value[1 : len(value)-1])
	}

	_ = json.Unmarshal(value, &text) // cannot fail: the string is valid
	return text
}

// isText reports whether the value is a string or a number.
func (m member) isText() bool {
	first := m.value[0]
	return first == '"' || first == '-' || ('0' <= first && first <= '9')
}
