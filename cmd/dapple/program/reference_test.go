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
For example, ` + "`--node-id` has the variable `DAPPLE_NODE_ID` and the key `node-id`" + `.
[Configure a node](../operate/configuration.md) explains which one wins, and has the details of some settings.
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
		page += "\n## " + section.title + "\n\n" + testpage.Header("flag", "default", "shared", "meaning")
		names := regexp.MustCompile(section.names)
		left = slices.DeleteFunc(left, func(flag *kong.Flag) bool {
			if !names.MatchString(flag.Name) {
				return false
			}
			shared := ""
			if flag.Tag.Has("shared") {
				shared = "yes"
			}

			if flag.Name != "check" {
				variable := "DAPPLE_" + strings.ToUpper(strings.ReplaceAll(flag.Name, "-", "_"))
				require.Equal(t, []string{variable}, flag.Tag.Envs, "the page promises this variable")
			}

			cells := flagCells(flag)
			name, fallback := cells[0], cells[2]
			page += testpage.Row(name, fallback, shared, testpage.Prose(flag.Help))
			return true
		})
	}
	require.Empty(t, left)
	testpage.Check(t, testrun.InRepository("docs/reference/flags.md"), page)
}

const commandsIntroduction = "# Commands\n\n" +
	"This page has every command of `dapple`, with the text that `dapple help --all COMMAND` prints.\n" +
	"[Command line](../use/command-line.md) is the guide, and [Exit codes](exit-codes.md) explains the results.\n" +
	"A command's table begins with its arguments, in their order. Those in brackets are optional.\n" +
	"The flags that many commands share are described once, under [Common flags](#common-flags).\n\n"

// flagSets are the common flags that commands have together. A command's section names the set instead of its flags.
var flagSets = []struct {
	name  string
	flags []string
}{
	{"login", []string{"--context", "--url", "--ca", "--user", "--password", "--password-file", "--account"}},
	{"storage", []string{
		"--storage-ca", "--storage-cert", "--storage-key", "--storage-token-file", "--storage-token-folder",
		"--storage-password-folder", "--storage-hosts", "--storage-token-hosts", "--storage-token-over-http",
	}},
}

// nameInRow finds the name of a flag in its row, with its qualifier.
var nameInRow = regexp.MustCompile("--[a-z0-9-]+(` [(]result[)])?")

// commonFrom is the number of commands from which on a flag is described once.
const commonFrom = 4

func TestReferenceOfCommands(t *testing.T) {
	tuning, err := kong.New(&struct{ node.Tuning }{}, declareServerTags())
	require.NoError(t, err)
	page := commandsPage{tuning: flagsIn(tuning.Model.Node), uses: map[string]int{}}
	commands := slices.DeleteFunc(model(t).Children, func(n *kong.Node) bool { return n.Hidden })

	var links []string
	for _, command := range commands {
		links = append(links, fmt.Sprintf("- [%s](#dapple-%[1]s)\n", command.Name))
		page.countFlags(command)
	}

	page.WriteString(commandsIntroduction + strings.Join(links, ""))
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

// qualifier tells the two frequent meanings of --json apart, so that both can be common flags.
func qualifier(flag *kong.Flag) string {
	if flag.Name == "json" && strings.Contains(flag.Help, "one JSON object") {
		return " (result)"
	}
	return ""
}

func describeFlag(flag *kong.Flag) []string {
	cells := flagCells(flag)
	cells[0] += qualifier(flag)
	return append(cells, testpage.Prose(cmp.Or(flag.Help, flag.Enum)))
}

func flagRow(flag *kong.Flag) string {
	return testpage.Row(describeFlag(flag)...)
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
		name := nameInRow.FindString(row)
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

	p.WriteString("\n")
	for _, set := range flagSets {
		fmt.Fprintf(p, "- *%s* stands for `%s`.\n", set.name, strings.Join(set.flags, "`, `"))
	}
}

// nameSets formats a list of flags, in which each complete set appears as its name.
func nameSets(flags []string) string {
	var names []string
	for _, set := range flagSets {
		others := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return slices.Contains(set.flags, strings.Trim(flag, "`")) })
		if len(flags)-len(others) == len(set.flags) {
			names, flags = append(names, "*"+set.name+"*"), others
		}
	}
	return strings.Join(append(names, flags...), ", ")
}

// tableOf formats a header and its rows, without the columns that are empty in all rows.
func tableOf(header []string, rows [][]string) string {
	filledCells := func(cells []string) (kept []string) {
		for column, cell := range cells {
			if slices.ContainsFunc(rows, func(row []string) bool { return row[column] != "" }) {
				kept = append(kept, cell)
			}
		}
		return kept
	}

	var table strings.Builder
	table.WriteString(testpage.Header(filledCells(header)...))
	for _, row := range rows {
		table.WriteString(testpage.Row(filledCells(row)...))
	}
	return table.String()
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
		p.addExamples(command)
	}
	p.addArgumentsAndFlags(command)
	for _, below := range command.Children {
		if !below.Hidden {
			p.addCommand(below, heading+"#")
		}
	}
}

// addExamples shows the examples of a command, unless they only repeat its name.
func (p *commandsPage) addExamples(command *kong.Node) {
	examples := strings.Join(examplesOf(command), "\n")
	if examples != "" && examples != command.FullPath() {
		fmt.Fprintf(p, "\n```sh\n%s\n```\n", examples)
	}
}

func (p *commandsPage) addArgumentsAndFlags(command *kong.Node) {
	if command.FullPath() == "dapple serve" {
		p.WriteString("\nSee [Flags of dapple serve](flags.md).\n")
		return
	}

	var rows [][]string
	for _, argument := range command.Positional {
		rows = append(rows, []string{testpage.Code(argument.Summary()), "", "", testpage.Prose(argument.Help)})
	}

	var common, tuning []string
	for _, flag := range documentedFlags(command) {
		switch {
		case p.common[flagRow(flag)]:
			common = append(common, testpage.Code("--"+flag.Name)+qualifier(flag))
		case command.FullPath() == "dapple dev" && p.tuning[flag.Name] != nil:
			tuning = append(tuning, testpage.Code("--"+flag.Name))
		default:
			rows = append(rows, describeFlag(flag))
		}
	}
	if len(rows) > 0 {
		p.WriteString("\n" + tableOf([]string{"name", "variable", "default", "meaning"}, rows))
	}
	if len(common) > 0 {
		fmt.Fprintf(p, "\n[Common flags](#common-flags): %s.\n", nameSets(common))
	}
	if len(tuning) > 0 {
		fmt.Fprintf(p, "\nIt also accepts these [flags of dapple serve](flags.md): %s.\n", strings.Join(tuning, ", "))
	}
}
