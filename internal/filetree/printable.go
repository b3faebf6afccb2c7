package filetree

import (
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

func actsOnTerminal(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

// Printable quotes a text that is not UTF-8 or has control characters, so that it is safe to print
// on a terminal. It returns any other text unchanged.
func Printable(text string) string {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, actsOnTerminal) {
		return strconv.Quote(text)
	}
	return text
}

// PrintableLine escapes the characters of a message for which Printable would quote it. It leaves quotation marks and
// backslashes alone, so that a command in the message can still be pasted.
func PrintableLine(message string) string {
	var line strings.Builder
	for character := range strings.SplitSeq(message, "") {
		if quoted := Printable(character); quoted != character {
			character = quoted[1 : len(quoted)-1]
		}
		line.WriteString(character)
	}
	return line.String()
}

// Escaping returns a writer for messages and logs. It escapes the same characters as PrintableLine, except for line
// feeds and tabs, and keeps JSON valid. Each write must have whole characters.
func Escaping(to io.Writer) io.Writer { return escaper{to} }

// Unescaped returns the writer behind one that Escaping has made, and any other writer unchanged.
func Unescaped(w io.Writer) io.Writer {
	if e, escapes := w.(escaper); escapes {
		return e.to
	}
	return w
}

type escaper struct{ to io.Writer }

// Write implements io.Writer.
func (e escaper) Write(text []byte) (int, error) {
	escaped := make([]byte, 0, len(text))
	for character := range strings.SplitSeq(string(text), "") {
		switch first := character[0]; {
		case first == '\n', first == '\t', ' ' <= first && first <= '~':
		case first == 0x7f: // the only one that JSON leaves alone, and that Go would write with \x
			character = `\u007f`
		default:
			character = PrintableLine(character)
		}
		escaped = append(escaped, character...)
	}

	if _, err := e.to.Write(escaped); err != nil {
		return 0, err
	}
	return len(text), nil
}
