package house

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A longer sentence has more than one idea.
const mostWordsPerSentence = 30

// wording is an expression to avoid, with the ordinary one, and an example of its use.
type wording struct{ avoid, say, example string }

// terms are those of docs/start/concepts.md and docs/develop/architecture.md, and names as their owners write them. Case counts.
var terms = []wording{
	{`[Dd]ata dir(?:ectory)?`, "data folder", "data directory"},
	{`[Ff]eature version`, "feature level", "Feature version"},
	{`[Ll]og position`, "index", "log position"},
	{`[Ll]og time ?stamp`, "log time", "log time stamp"},
	{`[Ss]ettled (?:records?|data)`, "reference data", "settled records"},
	{`[Mm]aster node|[Pp]rimary node`, "leader", "primary node"},
	{`[Ss]lave|[Ss]econdary node`, "follower", "secondary node"},
	{`[Aa] read replica`, "a learner", "a read replica"},
	{`change stream`, "change feed", "change stream"},
	{`rucio`, "Rucio", "rucio"},
	{`github`, "GitHub", "github"},
	{`openapi`, "OpenAPI", "openapi"},
}

// Help texts are plain text, so names such as rucio-admin have no code spans there.
const pageOfHelpTexts = "docs/reference/commands.md"

// stumblingWords are those that a reader stumbles over. Case does not count.
var stumblingWords = []wording{
	{`anew`, "again", "Anew"},
	{`of late`, "recently", "of late"},
	{`on end`, "in a row", "on end"},
	{`as ever`, "as usual", "as ever"},
	{`without end`, "endlessly", "without end"},
	{`in silence`, "silently", "in silence"},
	{`begun with`, "started with", "begun with"},
	{`(?:is|are) taken in`, "is admitted", "are taken in"},
	{`is to be had`, "is available", "is to be had"},
	{`(?:is|are) void`, "is revoked, is invalid", "is void"},
	{`makes? void`, "revokes", "makes void"},
	{`whoever`, "anyone who", "Whoever"},
	{`what is read seldom`, "cold data", "what is read seldom"},
	{`(?:requests?|writes?|replicas?|files|registrations|times) a second`, "per second", "writes a second"},
	{`nobody`, "no user, no client, no node", "nobody"},
	{`somebody`, "a user, an operator, an administrator", "somebody"},
	{`for ever`, "forever, indefinitely", "for ever"},
	{`so long`, "for this long, until, while", "so long"},
	{`of before`, "earlier, previous", "of before"},
}

var (
	termRules = newWordingRules(terms, "")
	wordRules = newWordingRules(stumblingWords, "(?i)")
	proseWord = regexp.MustCompile(`[\pL\pN_][\pL\pN_'’.,-]*`)
)

// wordingRules finds any of a table's expressions in one pass. Group n+1 of the pattern is row n.
type wordingRules struct {
	rows    []wording
	pattern *regexp.Regexp
}

func newWordingRules(rows []wording, flags string) wordingRules {
	var groups []string
	for _, row := range rows {
		groups = append(groups, "("+row.avoid+")")
	}

	return wordingRules{rows, regexp.MustCompile(flags + `\b(?:` + strings.Join(groups, "|") + `)\b`)}
}

func (r wordingRules) problems(sentence string) (problems []string) {
	for _, match := range r.pattern.FindAllStringSubmatch(sentence, -1) {
		for n, row := range r.rows {
			if match[n+1] != "" {
				problems = append(problems, fmt.Sprintf("say %q instead of %q", row.say, match[0]))
			}
		}
	}

	return problems
}

// proseProblems returns a line for each place where a Markdown page breaks a rule.
func proseProblems(page, markdown string) (lines []string) {
	for _, s := range sentencesOf(markdown) {
		problems := wordRules.problems(s.text)
		if page != pageOfHelpTexts {
			problems = append(problems, termRules.problems(s.text)...)
		}
		if words := proseWord.FindAllString(s.text, -1); len(words) > mostWordsPerSentence {
			problems = append(problems, fmt.Sprintf("split this sentence of %d words: %s …", len(words), strings.Join(words[:6], " ")))
		}

		for _, problem := range problems {
			lines = append(lines, fmt.Sprintf("%s:%d: %s", page, s.line, problem))
		}
	}

	return lines
}

func TestProseOfEveryPage(t *testing.T) {
	ignored := ignoredByGit()
	for page := range pages(t, tree(t)) {
		if ignored(page) {
			continue
		}
		for _, problem := range proseProblems(page, readText(t, page)) {
			t.Error(problem)
		}
	}
}

// ignoredByGit returns a function that tells the pages of others, such as those of a virtual environment, from ours.
func ignoredByGit() func(page string) bool {
	ignored := map[string]bool{}
	list, _ := exec.Command("git", "-C", "../..", "ls-files", "--others", "--ignored", "--exclude-standard", "*.md").Output() // a source archive has none
	for page := range strings.Lines(string(list)) {
		ignored[strings.TrimSpace(page)] = true
	}

	return func(page string) bool { return ignored[page] }
}

func TestProseRulesFindEachWording(t *testing.T) {
	for _, table := range [][]wording{terms, stumblingWords} {
		for _, row := range table {
			want := fmt.Sprintf("page.md:3: say %q instead of %q", row.say, row.example)
			assert.Equal(t, []string{want}, proseProblems("page.md", "# Title\n\nIt has "+row.example+", too."))
		}
	}

	assert.Empty(t, proseProblems("page.md", "Rucio has a data dirt, and runs on endpoints."))
	assert.Empty(t, proseProblems(pageOfHelpTexts, "Like rucio-admin."))
	assert.Len(t, proseProblems(pageOfHelpTexts, "Start anew."), 1)
}

func TestProseRulesReadAllTextButCode(t *testing.T) {
	for _, markdown := range []string{
		"# nobody", "- nobody", "- a\n  - nobody", "1. a\n\n   nobody", "> nobody", "| nobody |\n|---|", "| a |\n|---|\n| nobody |",
		"**nobody**", "[nobody](a.md)", "![nobody](a.png)", "<b>nobody</b>", "<p>\nnobody\n</p>", "for\never", "for *ever*",
	} {
		assert.Len(t, proseProblems("page.md", markdown), 1, markdown)
	}

	for _, markdown := range []string{
		"`nobody`", "```\nnobody\n```", "    nobody", "[a](nobody.md)", "<https://github.com>", "See https://github.com/rucio.",
		"<!-- nobody -->", "for `a` ever", "| for | ever |\n|---|---|",
	} {
		assert.Empty(t, proseProblems("page.md", markdown), markdown)
	}
}

func TestProseRulesCountTheWordsOfASentence(t *testing.T) {
	half := strings.Repeat("word ", 14) + "word"

	require.Equal(t, []string{"page.md:2: split this sentence of 31 words: One word word word word word …"},
		proseProblems("page.md", "Short.\nOne "+half+"\n"+half+"."))
	for _, middle := range []string{", and ", "; one ", ": one ", " 0.12.0 ", " e.g. ", " `a. B` one ", " [one](a.md) ", " naïve "} {
		assert.Len(t, proseProblems("page.md", half+middle+half+"."), 1, middle)
		assert.Len(t, proseProblems("page.md", "- "+half+middle+half), 1, middle)
	}

	for _, middle := range []string{" ", " `code` ", "-like’s ", ". One ", "? One ", ".) One ", ".** One ", "\n\nOne ", "\n- one "} {
		assert.Empty(t, proseProblems("page.md", "**"+half+middle+half+"."), middle)
	}
}
