package shell

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Pattern is a value whose * is meant to match any text, as in SCOPE:*.
type Pattern string

// Entry is a value that selects a file in the trash. Command prints File, which is SCOPE:NAME, unless the name would
// be read as a pattern. It then prints the id.
type Entry struct {
	File string
	ID   uint64
}

// IsSelectable reports whether Command can select the file. Otherwise it prints the placeholder ID.
func (e Entry) IsSelectable() bool { return e.ID != 0 || !isPattern(e.File) }

// Command returns a command line that is safe to paste into a shell. Every printed command that has a value is built
// here, and test/house fails for others.
//
// The template is a constant such as "dapple rule add %s 1 %s --wait", in which each %s stands for the next value.
// A value becomes one word, a []string one word per element, and an empty slice nothing. Do not quote values.
func Command(template string, values ...any) string {
	// Of the commands that change something, only those of the trash read a * in a name as a pattern.
	given := strings.Fields(template)
	hasPatterns := slices.Index(given, "trash") == 1

	var words []string
	for _, word := range given {
		parts := strings.Split(word, "%s")
		for i := 1; i < len(parts); i++ {
			parts[i] = formatValue(values[0], hasPatterns) + parts[i]
			values = values[1:]
		}

		if filled := strings.Join(parts, ""); filled != "" {
			words = append(words, filled)
		}
	}

	return strings.Join(words, " ")
}

func formatValue(value any, hasPatterns bool) string {
	switch value := value.(type) {
	case Pattern:
		return Quote(string(value))

	case Entry:
		if isPattern(value.File) && value.ID != 0 {
			return strconv.FormatUint(value.ID, 10)
		}
		return formatValue(value.File, hasPatterns)

	case []Entry:
		return formatEach(value, hasPatterns)

	case []string:
		return formatEach(value, hasPatterns)
	}

	word := fmt.Sprint(value)
	if hasPatterns && isPattern(word) {
		return "ID" // the command refuses this placeholder, whereas the name could select other files
	}

	return Quote(word)
}

func formatEach[T any](values []T, hasPatterns bool) string {
	words := make([]string, len(values))
	for i, value := range values {
		words[i] = formatValue(value, hasPatterns)
	}

	return strings.Join(words, " ")
}

// isPattern reports whether a word is SCOPE:NAME with a *. An RSE expression has no colon before its *.
func isPattern(word string) bool {
	_, name, _ := strings.Cut(word, ":")
	return strings.Contains(name, "*")
}
