package program

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// helpOf returns what a command prints about itself.
func helpOf(t *testing.T, command string) string {
	t.Helper()
	var out bytes.Buffer
	require.Zero(t, run(t.Context(), append(strings.Fields(command), "--help"), &out, &out), out.String())
	return out.String()
}

// The help begins with what a command does and how it is used.
func TestHelpBeginsWithExamples(t *testing.T) {
	require.True(t, strings.HasPrefix(helpOf(t, "rule locks"), `List the replicas that a rule locks or waits for.

Examples:
  dapple rule locks dff5cc11 --state STUCK

Usage: dapple rule locks <id> [flags]
`), helpOf(t, "rule locks"))
	require.Contains(t, helpOf(t, "did"), "Examples:\n  dapple did list\n  dapple did show mc26:run1\n  dapple did locations mc26:run1\n")
}

// The flags of nodes and logins are explained on one page, and named on the others.
func TestLoginFlagsHaveAPage(t *testing.T) {
	const explained = "Base URLs of the nodes"
	require.Contains(t, helpOf(t, "login"), explained)
	rules := helpOf(t, "rule list")
	require.NotContains(t, rules, explained)
	require.Contains(t, rules, "Nodes and login (see dapple help login):\n  --context, --url, --ca, --user, --password, --password-file, --account\n")
	require.NotContains(t, helpOf(t, "tls init"), "help login")
}

// Each command has an example, and each example is one that the command takes.
func TestExamples(t *testing.T) {
	shown := map[string]bool{}
	for line := range strings.Lines(examples) {
		command, _, _ := strings.Cut(strings.TrimSpace(line), " > ")
		command, _, _ = strings.Cut(command, " | ")
		if command == "" {
			continue
		}
		var c commandLine
		args := shellWords(command)[1:]
		parser, err := newParser(&c, buildOnlyNamedCommand(args))
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err, command)
		shown[parsed.Selected().FullPath()] = true
	}
	var c commandLine
	parser, err := newParser(&c)
	require.NoError(t, err)
	var visit func(*kong.Node)
	visit = func(node *kong.Node) {
		if len(node.Children) == 0 {
			require.True(t, shown[node.FullPath()], "%s has no example in examples.txt", node.FullPath())
		}
		for _, child := range node.Children {
			visit(child)
		}
	}
	visit(parser.Model.Node)
}

// shellWords splits a command as a shell does, with single quotes.
func shellWords(command string) (words []string) {
	for i, part := range strings.Split(command, "'") {
		if i%2 == 1 {
			words = append(words, part)
			continue
		}
		words = append(words, strings.Fields(part)...)
	}
	return words
}

func TestFirstScreenIsForNewUsers(t *testing.T) {
	help := helpOf(t, "")
	beforeStorage, _, _ := strings.Cut(help, "Managing storage:\n")
	require.Regexp(t, `(?s)\nThe catalogue:\n.*\n  replica .*\nThe cluster:\n.*\n  cluster `, beforeStorage)
	require.NotRegexp(t, "rule|mover|trash", beforeStorage)

	var whole bytes.Buffer
	require.Zero(t, run(t.Context(), []string{"help", "--all"}, &whole, &whole))
	for _, section := range commandSections {
		for _, name := range section.names {
			require.Contains(t, whole.String(), "\n  "+name+" ")
		}
	}

	for line := range strings.Lines(firstScreen) {
		if command, _, _ := strings.Cut(line, "#"); strings.HasPrefix(line, "  dapple ") {
			args := shellWords(command)[1:]
			parser, err := newParser(&commandLine{}, buildOnlyNamedCommand(args))
			require.NoError(t, err)
			_, err = parser.Parse(args)
			require.NoError(t, err, line)
		}
	}
}

func TestShortHelpOfServeHasTheCommonFlagsUnderHeadings(t *testing.T) {
	help := helpOf(t, "serve")
	var shown []string
	for _, match := range regexp.MustCompile(`(?m)^  --([a-z-]+)`).FindAllStringSubmatch(help, -1) {
		shown = append(shown, match[1])
	}
	require.ElementsMatch(t, commonServeFlags, shown)
	require.Contains(t, help, "\nBackups:\n  --backup-to")
	require.NotContains(t, help, "Change feed:", "a heading without flags")
	require.Contains(t, help, "dapple help --all serve")
}

func TestRareThingsAreOnlyInTheWholeHelp(t *testing.T) {
	testrun.Slow(t)
	rare := map[string][]string{"mover": {"--target"}, "get": {"--storage-token-hosts"}}
	for _, flag := range developerFlags {
		rare["serve"] = append(rare["serve"], "--"+flag)
	}
	for _, command := range rareCommands {
		words := strings.Fields(command)[1:]
		group := strings.Join(words[:len(words)-1], " ")
		rare[group] = append(rare[group], "\n  "+strings.Join(words, " ")+" ")
		require.Contains(t, helpOf(t, strings.Join(words, " ")), "Usage: "+command)
	}
	for command, texts := range rare {
		var whole bytes.Buffer
		require.Zero(t, run(t.Context(), strings.Fields("help --all "+command), &whole, &whole))
		for _, text := range texts {
			require.Contains(t, whole.String(), text)
			require.NotContains(t, helpOf(t, command), text)
		}
	}
	require.Contains(t, helpOf(t, "mover"), "--storage-token-hosts")
	require.Contains(t, helpOf(t, "check"), "--storage-dump")
}
