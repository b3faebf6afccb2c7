// Package testpage helps tests to generate the pages of docs/reference from the code. Such a test
// fails if its page is stale, and rewrites the page when it runs with -update.
package testpage

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the generated pages of docs/reference")

const notice = "<!-- Generated from the code by scripts/generate reference. Do not edit. -->\n\n"

// Check compares the page in file with the generated text. With -update, it writes the page first.
func Check(t *testing.T, file, text string) {
	t.Helper()
	text = notice + text
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, text, string(page), "%s is stale: run scripts/generate reference", file)
}

// Header returns the first two lines of a table.
func Header(columns ...string) string {
	return Row(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// Row returns one line of a table.
func Row(cells ...string) string {
	return "| " + strings.Join(cells, " | ") + " |\n"
}

// Code returns text as a code span for a table, or "" if text is empty.
func Code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + strings.ReplaceAll(text, "|", `\|`) + "`"
}

var (
	// literal matches code spans, flags and environment variables.
	literal = regexp.MustCompile("`[^`]+`" + `|\B--[a-z][a-z0-9-]*[a-z0-9]|\bDAPPLE_[A-Z0-9_]+`)
	markup  = strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;", "[", `\[`)
)

// Prose returns a help text as one line of Markdown, with its flags and variables as code spans.
func Prose(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	var out strings.Builder
	done := 0
	for _, at := range literal.FindAllStringIndex(text, -1) {
		out.WriteString(markup.Replace(text[done:at[0]]))
		out.WriteString(Code(strings.Trim(text[at[0]:at[1]], "`")))
		done = at[1]
	}
	return out.String() + markup.Replace(text[done:])
}
