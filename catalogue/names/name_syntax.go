package names

import (
	"fmt"
	"regexp"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/command"
)

// Syntax is the syntax of one kind of name.
type Syntax struct {
	// pattern is the regular expression that error messages show.
	pattern string
	// longest is the maximum length in bytes.
	longest int
	// fits reports whether a name that is not too long matches the pattern. For files it is written by
	// hand, because every registered one passes through it; a test compares it with the pattern.
	fits func(name string) bool
}

// syntax returns a syntax that matches its pattern as it is. The pattern is compiled when a name is checked
// first: those of CMS would cost every start of the program milliseconds.
func syntax(pattern string, longest int) Syntax {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	return Syntax{pattern, longest, func(name string) bool { return compiled().MatchString(name) }}
}

// mismatch is Rucio's text, which programs match on.
const mismatch = "Problem validating %s: '%s' does not match '%s'"

// offence names the character that keeps a name from fitting, or returns "" if no single character is to blame.
func (s *Syntax) offence(name string) string {
	for _, start := range [...]string{"a", "/a", "/store/aa"} { // each syntax of files accepts one of them
		if !s.fits(start) {
			continue
		}
		for _, r := range name {
			if !s.fits(start + string(r)) {
				return "it contains " + describe(r)
			}
		}
		if first, _ := utf8.DecodeRuneInString(name); start == "a" && name != "" {
			return "it begins with " + describe(first)
		}
		break
	}
	return ""
}

// describe names a character so that a reader can find it, even if it is invisible.
func describe(r rune) string {
	switch {
	case r == ' ':
		return "a space"
	case r > ' ' && r <= '~':
		return `the character "` + string(r) + `"`
	case unicode.IsPrint(r) && !unicode.IsMark(r):
		return fmt.Sprintf(`the character "%c" (%U)`, r, r)
	}
	return fmt.Sprintf("the character %U", r)
}

// Check returns CodeInvalidObject unless a name has the syntax. The error calls the name what.
func (s *Syntax) Check(what, name string) error {
	switch {
	case len(name) > s.longest:
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: '%.64s' is longer than %d characters", what, name, s.longest)
	case !s.fits(name):
		return command.Errorf(command.CodeInvalidObject, mismatch, what, name, s.pattern)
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

func (s *charset) all(text string) bool {
	for i := range len(text) {
		if !s[text[i]] {
			return false
		}
	}
	return true
}

// some reports whether a text is not empty and every byte of it is in the set.
func (s *charset) some(text string) bool { return text != "" && s.all(text) }

// someOf returns the check for names that consist of the given characters.
func someOf(characters string) func(name string) bool { return charsetOf(characters).some }

// startingWith returns the check for names whose first character is in one set and whose others are in another.
func startingWith(first, rest string) func(name string) bool {
	head, tail := charsetOf(first), charsetOf(rest)
	return func(name string) bool { return name != "" && head[name[0]] && tail.all(name[1:]) }
}
