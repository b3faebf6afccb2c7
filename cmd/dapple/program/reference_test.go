package program

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testpage"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const flagsIntroduction = `# Flags of dapple serve

You can give each setting as a flag, as an environment variable, or as a key of the configuration file.
[Configure a node](../operate/configuration.md) explains the order, and has the details of some settings.
If the column "shared" says yes, give all nodes the same value.
The other commands are in [Commands](commands.md).

These variables have no flag. Two are secrets, and every user of a host can see the flags of a process:

| variable | meaning |
|---|---|
| ` + "`" + rootPasswordVariable + "` | Password of root's first identity, instead of `--root-password-file`. |\n" +
	"| `" + joinTokenVariable + "` | Token that lets this node join a cluster, instead of `--join-token-file`. |\n" +
	"| `" + httpHostVariable + "` | Host of `--http-addr` and `--admin-addr` if they have only a port. The container image sets it to `0.0.0.0`. |\n"

// documentedFlags returns the flags of a command that its help shows.
func documentedFlags(command *kong.Node) []*kong.Flag {
	return slices.DeleteFunc(slices.Clone(command.Flags), func(flag *kong.Flag) bool { return flag.Hidden || flag.Name == "help" })
}

// flagCells returns the name, the variable and the default of a flag.
func flagCells(flag *kong.Flag) []string {
	name := "--" + flag.Name
	if !flag.IsBool() && flag.PlaceHolder != "" {
		name += " " + flag.PlaceHolder
	}
	name = testpage.Code(name)
	if flag.Tag.Negatable != "" {
		name += ", " + testpage.Code("--no-"+flag.Name)
	}
	if flag.Short != 0 {
		name += ", " + testpage.Code("-"+string(flag.Short))
	}
	variable, fallback := "", testpage.Code(flag.Default)
	if len(flag.Tag.Envs) > 0 {
		variable = testpage.Code(flag.Tag.Envs[0])
	}
	if flag.Required {
		fallback = "required"
	}
	return []string{name, variable, fallback}
}

func TestReferenceOfFlags(t *testing.T) {
	commands := model(t).Children
	serve := commands[slices.IndexFunc(commands, func(n *kong.Node) bool { return n.Name == "serve" })]
	page, left := flagsIntroduction, documentedFlags(serve)
	for _, section := range flagSections {
		page += "\n## " + section.title + "\n\n" + testpage.Header("flag", "variable", "default", "shared", "meaning")
		names := regexp.MustCompile(section.names)
		left = slices.DeleteFunc(left, func(flag *kong.Flag) bool {
			if !names.MatchString(flag.Name) {
				return false
			}
			shared := ""
			if flag.Tag.Has("shared") {
				shared = "yes"
			}
			page += testpage.Row(append(flagCells(flag), shared, testpage.Prose(flag.Help))...)
			return true
		})
	}
	require.Empty(t, left)
	testpage.Check(t, testrun.InRepository("docs/reference/flags.md"), page)
}

const commandsIntroduction = "# Commands\n\n" +
	"This page has every command of `dapple`, with the text that `dapple help --all COMMAND` prints.\n" +
	"[Command line](../use/command-line.md) is the guide, and [Exit codes](exit-codes.md) explains the results.\n" +
	"The flags that many commands share are described once, under [Common flags](#common-flags).\n\n"

// commonFrom is the number of commands from which on a flag is described once.
const commonFrom = 4

func TestReferenceOfCommands(t *testing.T) {
	tuning, err := kong.New(&struct{ node.Tuning }{}, declareServerTags())
	require.NoError(t, err)
	page := commandsPage{tuning: flagsIn(tuning.Model.Node), uses: map[string]int{}}
	page.WriteString(commandsIntroduction + testpage.Header("command", "purpose"))
	commands := slices.DeleteFunc(model(t).Children, func(n *kong.Node) bool { return n.Hidden })
	for _, command := range commands {
		page.WriteString(testpage.Row(fmt.Sprintf("[%s](#dapple-%[1]s)", command.Name), testpage.Prose(command.Help)))
	}
	for _, command := range commands {
		page.countFlags(command)
	}
	page.addCommonFlags()
	for _, command := range commands {
		page.addCommand(command, "##")
	}
	testpage.Check(t, testrun.InRepository("docs/reference/commands.md"), page.String())
}

// commandsPage builds the text of docs/reference/commands.md.
type commandsPage struct {
	strings.Builder
	tuning map[string]*kong.Flag // the flags that dev shares with serve
	uses   map[string]int        // the number of commands that have a flag, by the flag's row
	common map[string]bool       // the rows under "Common flags"
}

func flagRow(flag *kong.Flag) string {
	return testpage.Row(append(flagCells(flag), testpage.Prose(cmp.Or(flag.Help, flag.Enum)))...)
}

func (p *commandsPage) countFlags(command *kong.Node) {
	for _, flag := range documentedFlags(command) {
		p.uses[flagRow(flag)]++
	}
	for _, below := range command.Children {
		p.countFlags(below)
	}
}

// addCommonFlags describes the flags that many commands share. If a name has several meanings, the most
// frequent one is common.
func (p *commandsPage) addCommonFlags() {
	byName := map[string]string{}
	for _, row := range slices.Sorted(maps.Keys(p.uses)) {
		name := strings.Trim(strings.Fields(row)[1], "`,")
		if p.uses[row] >= commonFrom && p.uses[row] > p.uses[byName[name]] {
			byName[name] = row
		}
	}
	p.WriteString("\n## Common flags\n\n" + testpage.Header("flag", "variable", "default", "meaning"))
	p.common = map[string]bool{}
	for _, row := range slices.Sorted(maps.Values(byName)) {
		p.WriteString(row)
		p.common[row] = true
	}
}

func (p *commandsPage) addCommand(command *kong.Node, heading string) {
	fmt.Fprintf(p, "\n%s %s\n\n%s\n", heading, command.FullPath(), testpage.Prose(command.Help))
	for paragraph := range strings.SplitSeq(command.Detail, "\n\n") {
		switch {
		case strings.HasPrefix(paragraph, " "):
			fmt.Fprintf(p, "\n```\n%s\n```\n", paragraph)
		case paragraph != "":
			fmt.Fprintf(p, "\n%s\n", testpage.Prose(paragraph))
		}
	}
	if len(command.Children) == 0 {
		p.addUsage(command)
	}
	p.addFlags(command)
	for _, below := range command.Children {
		if !below.Hidden {
			p.addCommand(below, heading+"#")
		}
	}
}

func (p *commandsPage) addUsage(command *kong.Node) {
	if len(command.Positional) > 0 {
		usage := command.FullPath()
		for _, argument := range command.Positional {
			usage += " " + argument.Summary()
		}
		fmt.Fprintf(p, "\nUsage: `%s`\n", usage)
	}
	if lines := examplesOf(command); len(lines) > 0 {
		fmt.Fprintf(p, "\n```sh\n%s\n```\n", strings.Join(lines, "\n"))
	}
	if len(command.Positional) > 0 {
		p.WriteString("\n" + testpage.Header("argument", "meaning"))
	}
	for _, argument := range command.Positional {
		p.WriteString(testpage.Row(testpage.Code(argument.Summary()), testpage.Prose(argument.Help)))
	}
}

func (p *commandsPage) addFlags(command *kong.Node) {
	if command.FullPath() == "dapple serve" {
		p.WriteString("\nSee [Flags of dapple serve](flags.md).\n")
		return
	}
	var rows, common, tuning []string
	for _, flag := range documentedFlags(command) {
		switch {
		case p.common[flagRow(flag)]:
			common = append(common, testpage.Code("--"+flag.Name))
		case command.FullPath() == "dapple dev" && p.tuning[flag.Name] != nil:
			tuning = append(tuning, testpage.Code("--"+flag.Name))
		default:
			rows = append(rows, flagRow(flag))
		}
	}
	if len(rows) > 0 {
		p.WriteString("\n" + testpage.Header("flag", "variable", "default", "meaning") + strings.Join(rows, ""))
	}
	if len(common) > 0 {
		fmt.Fprintf(p, "\n[Common flags](#common-flags): %s.\n", strings.Join(common, ", "))
	}
	if len(tuning) > 0 {
		fmt.Fprintf(p, "\nIt also accepts these [flags of dapple serve](flags.md): %s.\n", strings.Join(tuning, ", "))
	}
}
