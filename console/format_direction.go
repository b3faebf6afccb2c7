package console

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// inputOrControl matches two things in an HTML page. One is a Unicode character that changes the direction of text,
// which escapeDirection replaces. The other is a textarea, or a value or data attribute, which must stay unchanged
// because forms and scripts use it. Templates escape quotes and angle brackets, so a displayed name cannot imitate
// the second kind.
var inputOrControl = regexp.MustCompile(`<textarea[^>]*>[^<]*| (?:value|data-[a-z-]+)="[^"]*"|[\x{061c}\x{200e}\x{200f}\x{202a}-\x{202e}\x{2066}-\x{2069}]`)

// escapeDirection replaces the Unicode characters that change the direction of text in an HTML page with escapes
// such as \u202e, as the command line does. Such characters could make one name look like another.
func escapeDirection(page []byte) []byte {
	if !bytes.ContainsFunc(page, func(r rune) bool { return r > unicode.MaxASCII && unicode.Is(unicode.Bidi_Control, r) }) {
		return page
	}
	return inputOrControl.ReplaceAllFunc(page, func(match []byte) []byte {
		if match[0] <= unicode.MaxASCII {
			return match
		}
		return []byte(strings.Trim(strconv.QuoteToASCII(string(match)), `"`))
	})
}
