// Package textfile reads small text files, such as secrets and settings, as editors and shells on Windows save them.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding is the error for a text in UTF-32, or in UTF-16 without a byte order mark.
var ErrEncoding = errors.New("the text has zero bytes, as UTF-16 without a byte order mark has: save it in UTF-8")

// CheckEncoding returns ErrEncoding if the first character of a decoded text has a zero byte.
func CheckEncoding(text []byte) error {
	if bytes.IndexByte(text[:min(len(text), 2)], 0) >= 0 {
		return ErrEncoding
	}
	return nil
}

// Read returns the content of a text file without a byte order mark, and with UTF-16 converted to UTF-8.
func Read(name string) ([]byte, error) {
	content, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}

	text := Decode(content)
	if err := CheckEncoding(text); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// ReadToken returns the token in a file, without the white space around it.
func ReadToken(name string) (string, error) {
	content, err := Read(name)
	token := strings.TrimSpace(string(content))
	switch {
	case err != nil:
		return "", err
	case token == "":
		return "", fmt.Errorf("%s is empty", name)
	case strings.ContainsAny(token, "\r\n"):
		return "", fmt.Errorf("%s has more than one line: keep only the line with the token", name)
	}
	return token, nil
}

// Decode removes a byte order mark, and converts UTF-16 with such a mark to UTF-8. It returns any other content unchanged.
func Decode(content []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // it replaces invalid units, and does not fail
	return text
}
