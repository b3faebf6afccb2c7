package names

import (
	"fmt"
	"regexp"
	"sync"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// Syntax is the syntax of one kind of name.
type Syntax struct {
	// pattern is the regular expression that error messages show.
	pattern string
	// longest is the maximum length in bytes.
	longest int
	// fits reports whether a name matches the pattern, ignoring its length. For file names it avoids regexp,
	// because every registered file is checked. A test compares it with the pattern.
	fits func(name string) bool
}

// regexpSyntax returns a Syntax that checks names with a regular expression. The expression is compiled on first
// use, because compiling the naming patterns of the CMS experiment would slow every start by milliseconds.
func regexpSyntax(pattern string, longest int) Syntax {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	return Syntax{pattern, longest, func(name string) bool { return compiled().MatchString(name) }}
}

// mismatchFormat is Rucio's error message, which programs match on.
const mismatchFormat = "Problem validating %s: '%s' does not match '%s'"

// explainMismatch names the character that makes a name invalid, or returns "" if no single character does.
func (s *Syntax) explainMismatch(name string) string {
	// To find the invalid character, append each character of name to a short valid name and test the result. Every
	// syntax for file names accepts one of these short names.
	for _, start := range [...]string{"a", "/a", "/store/aa"} {
		if !s.fits(start) {
			continue
		}
		for _, r := range name {
			if !s.fits(start + string(r)) {
				return "it contains " + describeRune(r)
			}
		}
		if first, _ := utf8.DecodeRuneInString(name); start == "a" && name != "" {
			return "it begins with " + describeRune(first)
		}
		break
	}
	return ""
}

// describeRune names a character so that a reader can find it, even if it is invisible.
func describeRune(r rune) string {
	switch {
	case r == ' ':
		return "a space"
	case r > ' ' && r <= '~':
		return `the character "` + string(r) + `"`
	case unicode15.IsVisibleAlone(r):
		return fmt.Sprintf(`the character "%c" (%U)`, r, r)
	}
	return fmt.Sprintf("the character %U", r)
}

// Check returns CodeInvalidObject unless a name has the syntax. what is the field's name in the error message.
func (s *Syntax) Check(what, name string) error {
	switch {
	case len(name) > s.longest:
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: '%.64s' is longer than %d characters", what, name, s.longest)
	case !s.fits(name):
		return command.Errorf(command.CodeInvalidObject, mismatchFormat, what, name, s.pattern)
	}
	return nil
}

type charset [256]bool

// Sets of characters that names are made of.
const (
	upperCase = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	lowerCase = "abcdefghijklmnopqrstuvwxyz"
	digits    = "0123456789"
	letters   = upperCase + lowerCase
)

func charsetOf(text string) *charset {
	var set charset
	for i := range len(text) {
		set[text[i]] = true
	}
	return &set
}

func (s *charset) containsAll(text string) bool {
	for i := range len(text) {
		if !s[text[i]] {
			return false
		}
	}
	return true
}

// matchesNonEmpty reports whether a text is not empty and every byte of it is in the set.
func (s *charset) matchesNonEmpty(text string) bool { return text != "" && s.containsAll(text) }

// consistingOf returns the check for names that consist of the given characters.
func consistingOf(characters string) func(name string) bool {
	return charsetOf(characters).matchesNonEmpty
}

// startingWith returns the check for names whose first character is in one set and whose others are in another.
func startingWith(first, rest string) func(name string) bool {
	head, tail := charsetOf(first), charsetOf(rest)
	return func(name string) bool { return name != "" && head[name[0]] && tail.containsAll(name[1:]) }
}
