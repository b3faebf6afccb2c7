package workbook

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

const (
	// maxCell bounds the bytes of a cell. It is enough for the 32,767 characters that Excel allows.
	maxCell = 256 << 10
	// maxTexts bounds the number of entries in the workbook's table of strings that cells share. Each needs 4
	// bytes of memory.
	maxTexts = 8 << 20
	// textsInMemory is the size in bytes above which the shared texts go to a temporary file.
	textsInMemory = 4 << 20
)

// cellText collects the text of a cell, which can have several runs in different fonts.
type cellText []byte

// appendElement appends the text of an XML element if it belongs to the cell's value. It skips formulas and
// phonetic hints (the element rPh).
func (c *cellText) appendElement(parent, name string, text []byte) error {
	if name == "v" || name == "t" && parent != "rPh" {
		*c = append(*c, text...)
	}
	if len(*c) > maxCell {
		return fmt.Errorf("a cell has more than %d bytes", maxCell)
	}
	return nil
}

// escaped matches UTF-16 code units that are written as _x000D_, because XML cannot hold all characters.
var escaped = regexp.MustCompile(`(_x[0-9A-Fa-f]{4}_)+`)

func unescapeText(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escaped.ReplaceAllStringFunc(text, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_x000D_"):] {
			unit, _ := strconv.ParseUint(run[2:6], 16, 16) // cannot fail: the regexp has matched four hexadecimal digits
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

// sharedTexts holds the workbook's shared strings, to which cells refer by number. They are
// concatenated, and beyond textsInMemory bytes they spill to a temporary file.
type sharedTexts struct {
	ends   []uint32
	file   *os.File
	inFile uint32 // the number of bytes of shared strings that were written to the temporary file
	rest   []byte
}

func (b *Book) readTexts(ctx context.Context, part string) error {
	var text cellText
	return b.walkPart(ctx, part, maxStreamed, visitor{text: text.appendElement, end: func(name string) (err error) {
		if name == "si" {
			text, err = text[:0], b.texts.addText(text)
		}
		return err
	}})
}

func (s *sharedTexts) addText(text []byte) (err error) {
	if len(s.ends) == maxTexts {
		return fmt.Errorf("it has more than %d different texts", maxTexts)
	}
	s.rest = append(s.rest, text...)
	s.ends = append(s.ends, s.inFile+uint32(len(s.rest)))
	if len(s.rest) < textsInMemory {
		return nil
	}
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "dapple-workbook-"); err != nil {
			return err
		}
		// Unlink the file now, so that a killed import leaves nothing behind. This fails on Windows, where
		// removeFile deletes the file instead.
		_ = os.Remove(s.file.Name())
	}
	_, err = s.file.Write(s.rest)
	s.inFile, s.rest = s.inFile+uint32(len(s.rest)), s.rest[:0]
	return err
}

func (s *sharedTexts) lookUpText(number string) (string, error) {
	n, err := strconv.Atoi(strings.TrimSpace(number))
	if err != nil || n < 0 || n >= len(s.ends) {
		return "", fmt.Errorf("the workbook has no text with the number %.20q", number)
	}
	start, end := uint32(0), s.ends[n]
	if n > 0 {
		start = s.ends[n-1]
	}
	if start >= s.inFile {
		return string(s.rest[start-s.inFile : end-s.inFile]), nil
	}
	text := make([]byte, end-start)
	_, err = s.file.ReadAt(text, int64(start))
	return string(text), err
}

func (s *sharedTexts) removeFile() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	if left := os.Remove(s.file.Name()); !errors.Is(left, os.ErrNotExist) {
		err = errors.Join(err, left)
	}
	return err
}
