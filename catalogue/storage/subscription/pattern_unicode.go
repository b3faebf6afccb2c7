package subscription

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
)

// Package regexp takes classes such as \p{L}, and the cases for (?i), from the Unicode version of Go. This file makes
// patterns behave as with Go 1.26 and its Unicode 15.0, so that nodes of different releases create the same rules.

// escape matches one escape of a pattern: a literal text, a named class, a character's number, or any other.
var escape = regexp.MustCompile(`(?s)\\(?:Q.*?(?:\\E|\z)|[pP]\{[^}]*\}|x\{[[:xdigit:]]+\}|.)`)

// highestSpelled returns a bound for the characters that a pattern spells, alone or as the end of a range.
func highestSpelled(text string) rune {
	highest := rune(0xff) // as in \xff
	for _, r := range text {
		highest = max(highest, r)
	}

	for _, e := range escape.FindAllString(text, -1) {
		if digits, isNumber := strings.CutPrefix(e, `\x{`); isNumber {
			n, _ := strconv.ParseInt(strings.TrimSuffix(digits, "}"), 16, 32) // the parser has accepted the number
			highest = max(highest, rune(n))
		} else if '4' <= e[1] && e[1] <= '7' {
			highest = max(highest, 0o777)
		}
	}

	return highest
}

// withStandIns replaces the characters of a text that have changed since Unicode 15.0. It keeps those up to highest,
// because the pattern's own characters and ranges could tell them from their stand-ins.
func withStandIns(text string, highest rune) string {
	return strings.Map(func(r rune) rune {
		if r <= highest {
			return r
		}

		if standIn := unicode15.StandIn(r); standIn > highest {
			return standIn
		}

		return r
	}, text)
}

// laterScripts has the keys of the scripts that a pattern could not name with Go 1.26: those that Unicode 15.0 lacks,
// and those whose names have several words.
var laterScripts = func() (keys []string) {
	for name, table := range unicode.Scripts {
		hasSeveralWords := strings.ContainsFunc(name[1:], unicode.IsUpper)
		isNew := len(table.R16) == 0 && !unicode15.IsAssigned(rune(table.R32[0].Lo))
		if hasSeveralWords || isNew {
			keys = append(keys, scriptKey(name))
		}
	}

	return keys
}()

// scriptKey removes the differences that package regexp ignores in the name of a class, and question marks.
func scriptKey(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("_- ^?", r) {
			return -1
		}

		return unicode.ToLower(r)
	}, name)
}

// compileNewPattern is compilePattern for a new filter, which must not name laterScripts. A pattern may have several
// faults, so the parser must choose the error. A question mark after each such name makes the name unknown to it.
func compileNewPattern(text string) (pattern, error) {
	p, err := compilePattern(replaceInLaterScripts(text, "}", "?}"))
	if err != nil {
		return nil, errors.New(replaceInLaterScripts(err.Error(), "?}", "}"))
	}

	return p, nil
}

// replaceInLaterScripts replaces a part of each class in a text that names one of laterScripts.
func replaceInLaterScripts(text, part, replacement string) string {
	return escape.ReplaceAllStringFunc(text, func(e string) string {
		isClass := strings.HasPrefix(e, `\p{`) || strings.HasPrefix(e, `\P{`)
		if isClass && slices.Contains(laterScripts, scriptKey(e[len(`\p{`):len(e)-1])) {
			return strings.Replace(e, part, replacement, 1)
		}

		return e
	})
}
