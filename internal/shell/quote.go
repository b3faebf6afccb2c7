// Package shell builds the commands that Dapple prints for pasting.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote returns a word in a form that a POSIX shell reads unchanged, and that is safe to print on a terminal.
// Do not escape the result again: in double quotation marks, the shell would run parts of the word.
func Quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, isSpecial) {
		return word
	}
	if !strings.ContainsFunc(word, isUnprintable) {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	escaped := []byte("$'")
	for _, b := range []byte(word) {
		// A quotation mark is written in octal too, so that a shell without $'...' still runs nothing.
		if b < ' ' || b > '~' || b == '\'' || b == '\\' {
			escaped = fmt.Appendf(escaped, `\%03o`, b)
		} else {
			escaped = append(escaped, b)
		}
	}
	return string(escaped) + "'"
}

func isSpecial(r rune) bool {
	return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:=,+@%", r)
}

func isUnprintable(r rune) bool { return r == utf8.RuneError || !unicode.IsGraphic(r) }
