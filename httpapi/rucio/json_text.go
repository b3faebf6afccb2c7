package rucio

import (
	"bytes"
	"unicode/utf8"
)

const hexDigits = "0123456789abcdef"

// AppendJSONString appends s as a JSON string. Invalid UTF-8 becomes U+FFFD.
func AppendJSONString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := plainBytes(s); i < len(s); {
		if ch := s[i]; ch < utf8.RuneSelf {
			if ch >= ' ' && ch != '"' && ch != '\\' {
				i++
				continue
			}
			b = appendEscape(append(b, s[start:i]...), ch)
			i++
			start = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			b = append(append(b, s[start:i]...), string(utf8.RuneError)...)
			start = i + size
		case r == '\u2028' || r == '\u2029':
			// Escape U+2028 and U+2029, because some JavaScript parsers treat them as line ends.
			b = append(append(b, s[start:i]...), `\u202`...)
			b = append(b, hexDigits[r&0xf])
			start = i + size
		}
		i += size
	}
	return append(append(b, s[start:]...), '"')
}

// plainBytes returns the length of a prefix of s that is printable ASCII and needs no escape. It checks eight
// bytes at a time, because nearly all texts in the catalogue need no escapes.
func plainBytes(s string) int {
	rest := s
	for len(rest) >= 8 && isPlainWord(wordOf(rest)) {
		rest = rest[8:]
	}
	if len(rest) < 8 && len(s) >= 8 && isPlainWord(wordOf(s[len(s)-8:])) {
		return len(s)
	}
	return len(s) - len(rest)
}

// wordOf returns the first eight bytes of s. The compiler makes this a single load.
func wordOf(s string) uint64 {
	s = s[:8]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// isPlainWord reports whether none of eight bytes needs an escape or is outside ASCII.
func isPlainWord(x uint64) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	// The four terms set the high bit of a byte that is non-ASCII, a control character, a quote or a backslash. A borrow
	// in a subtraction may set further high bits, but only above a byte that matched.
	return (x|(x-ones*' ')|(x^(ones*'"')-ones)|(x^(ones*'\\')-ones))&highs == 0
}

func appendEscape(b []byte, ch byte) []byte {
	switch ch {
	case '"', '\\':
		return append(b, '\\', ch)
	case '\b':
		return append(b, `\b`...)
	case '\f':
		return append(b, `\f`...)
	case '\n':
		return append(b, `\n`...)
	case '\r':
		return append(b, `\r`...)
	case '\t':
		return append(b, `\t`...)
	default:
		return append(b, '\\', 'u', '0', '0', hexDigits[ch>>4], hexDigits[ch&0xf])
	}
}

// AppendSpaced appends compact JSON with a space after each comma and colon, as Python's json.dumps writes it.
// Scripts that compare or cut the text of responses expect these spaces.
func AppendSpaced(b, compact []byte) []byte {
	start := 0
	for i := 0; i < len(compact); i++ {
		switch compact[i] {
		case '"':
			i += quotedBytes(compact[i+1:])
		case ',', ':':
			b = append(append(b, compact[start:i+1]...), ' ')
			start = i + 1
		}
	}
	return append(b, compact[start:]...)
}

// quotedBytes returns the length of a JSON string, including its closing quote. text starts after the opening quote.
func quotedBytes(text []byte) int {
	for at := 0; ; {
		end := bytes.IndexByte(text[at:], '"')
		if end < 0 {
			return len(text)
		}
		slashes := at + end
		for slashes > at && text[slashes-1] == '\\' {
			slashes--
		}
		if at += end + 1; (at-1-slashes)%2 == 0 {
			return at
		}
	}
}

// AppendJSONStringOrNull appends s as a JSON string, or null if it is empty.
func AppendJSONStringOrNull(b []byte, s string) []byte {
	if s == "" {
		return append(b, "null"...)
	}
	return AppendJSONString(b, s)
}
