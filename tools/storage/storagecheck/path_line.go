package storagecheck

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// pathLine formats a path as a line of a list. Most paths are unchanged. A path that a terminal or a
// script could misread is quoted as in Go, C and Python: one with control characters or .., or with a
// leading - or quotation mark. Its dots and leading - are escaped too, so that no shell treats it as a
// path.
func pathLine(path string) string {
	if !needsQuoting(path) {
		return path
	}
	line := strings.ReplaceAll(strconv.Quote(path), "..", `\x2e\x2e`)
	if strings.HasPrefix(line, `"-`) {
		line = `"\x2d` + line[2:]
	}
	return line
}

// pathOfLine returns the path of a line that pathLine has written.
func pathOfLine(line string) string {
	if path, err := strconv.Unquote(line); err == nil && strings.HasPrefix(line, `"`) {
		return path
	}
	return line
}

func needsQuoting(path string) bool {
	if strings.HasPrefix(path, `"`) || strings.HasPrefix(path, "-") || slices.Contains(strings.Split(path, "/"), "..") {
		return true
	}
	for i, r := range path {
		// Among the bytes that are invalid UTF-8, only 0x80 to 0x9f need quoting: 8-bit encodings such as Latin-1
		// use them as control characters, and the higher bytes as printable characters.
		if unicode.IsControl(r) || r == utf8.RuneError && path[i] >= 0x80 && path[i] < 0xa0 {
			return true
		}
	}
	return false
}
