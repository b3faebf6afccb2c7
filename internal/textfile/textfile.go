// Package textfile reads small text files, such as secrets and settings, as editors and shells on Windows save them.
package textfile

import (
	"bytes"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// Read returns the content of a text file without a byte order mark, and with UTF-16 converted to UTF-8.
func Read(name string) ([]byte, error) {
	content, err := os.ReadFile(name)
	return Decode(content), err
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

// Decode removes a byte order mark, and converts UTF-16 to UTF-8. It returns any other content unchanged.
func Decode(content []byte) []byte {
	if text, marked := bytes.CutPrefix(content, []byte("\ufeff")); marked {
		return text
	}
	head := append(bytes.Clone(content[:min(4, len(content))]), "    "...) // the first four bytes, padded if there are fewer
	// Detect UTF-16 and its byte order from the byte order mark or, if there is none, from the positions of the
	// zero bytes that the first two ASCII characters have in UTF-16.
	little := head[0] == 0xff && head[1] == 0xfe || head[1] == 0 && head[3] == 0
	big := head[0] == 0xfe && head[1] == 0xff || head[0] == 0 && head[2] == 0
	if little == big {
		return content
	}
	order := unicode.LittleEndian
	if big {
		order = unicode.BigEndian
	}
	text, _ := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(content) // it replaces invalid units, and does not fail
	return text
}
