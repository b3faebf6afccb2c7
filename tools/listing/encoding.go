package listing

import (
	"bytes"
	"io"
	"unicode/utf8"
)

const notUTF8 = "the listing is not in UTF-8, so such a name matches none in the catalogue: save the listing in that encoding, or rename the file"

// encodingCheck passes a text on unchanged, and reports each line that is not in UTF-8.
type encodingCheck struct {
	from  io.Reader
	doubt func(line int, text string)
	// unchecked has the bytes of a character that the last read has cut off.
	unchecked []byte
	// breaks counts the line breaks so far. doubted is the line that was reported last.
	breaks, doubted int
}

func (c *encodingCheck) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	text := append(c.unchecked, p[:n]...) //nolint:gocritic // the buffer is reused below

	complete := len(text)
	if err == nil {
		complete = lengthOfWholeCharacters(text)
	}
	for line := range bytes.Lines(text[:complete]) {
		c.checkLine(line)
	}

	c.unchecked = append(text[:0], text[complete:]...) //nolint:gocritic // as above
	return n, err
}

// checkLine checks a line, or a part of one.
func (c *encodingCheck) checkLine(line []byte) {
	if number := c.breaks + 1; number != c.doubted && !utf8.Valid(line) {
		c.doubted = number
		c.doubt(number, notUTF8)
	}
	if line[len(line)-1] == '\n' {
		c.breaks++
	}
}

// lengthOfWholeCharacters returns the length of a text without a character that is cut off at its end.
func lengthOfWholeCharacters(text []byte) int {
	for at := max(0, len(text)-utf8.UTFMax); at < len(text); at++ {
		if !utf8.FullRune(text[at:]) {
			return at
		}
	}
	return len(text)
}
