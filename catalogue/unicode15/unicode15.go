// Package unicode15 classifies, quotes and compares text by Unicode 15.0, whatever version Go has. Results of apply
// are stored, so they must not change when a release of Go learns new characters.
package unicode15

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"
)

var assigned = rangetable.Assigned("15.0.0")

// IsAssigned reports whether Unicode 15.0 has the character.
func IsAssigned(r rune) bool { return r < utf8.RuneSelf || unicode.Is(assigned, r) }

// IsVisibleAlone reports whether a character is printable, and not a mark that combines with another.
func IsVisibleAlone(r rune) bool { return IsAssigned(r) && unicode.IsPrint(r) && !unicode.IsMark(r) }

// Quote quotes the first characters of a text, at most longest, as the verb %q does.
func Quote(text string, longest int) string {
	var quoted strings.Builder
	for _, r := range fmt.Sprintf("%.*q", longest, text) {
		if IsAssigned(r) {
			quoted.WriteRune(r)
		} else {
			quoted.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}

	return quoted.String()
}

// ToLower replaces strings.ToLower.
func ToLower(text string) string {
	return strings.Map(func(r rune) rune {
		if lower := unicode.ToLower(r); IsAssigned(r) && IsAssigned(lower) {
			return lower
		}

		return r
	}, text)
}

// EqualFold replaces strings.EqualFold.
func EqualFold(a, b string) bool {
	if a == b {
		return true
	}

	if !strings.EqualFold(a, b) {
		return false
	}

	for _, r := range a {
		other, size := utf8.DecodeRuneInString(b)
		b = b[size:]

		isLaterPair := foldsOnlyLater(r) || foldsOnlyLater(other)
		if r != other && isLaterPair {
			return false
		}
	}

	return true
}

// foldsOnlyLater reports whether a character had no other case in Unicode 15.0, although it may have one now.
// Unicode 15.1 paired the three listed characters with older ones.
func foldsOnlyLater(r rune) bool {
	return !IsAssigned(r) || r == '\u1fd3' || r == '\u1fe3' || r == '\ufb06'
}

// StandIn returns a character whose category and script in Go are those that r had in Unicode 15.0. That is r itself,
// unless a later version has assigned r, moved it to another category, or given it another case.
func StandIn(r rune) rune {
	switch r {
	case '\u019b', '\u0264', '\u0295', '\ua7d3', '\ua7d5':
		return '\ua7fa' // a Latin small letter without another case
	case '\u1fd3', '\u1fe3':
		return '\u1fe6' // a Greek one
	case '\U0001171e':
		return '\U0001171f' // a mark of the script Ahom that takes no space
	}

	if !IsAssigned(r) {
		return unicode.MaxRune // Unicode will never assign it
	}

	return r
}
