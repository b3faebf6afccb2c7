package program

import (
	_ "embed"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kong"
)

// examples has the commands that the help shows, the most useful ones first.
//
//go:embed examples.txt
var examples string

// loginGroup is the key of the flag group, in the command-line parser kong, that holds the flags that select the
// nodes to contact and the credentials.
const loginGroup = "login"

// helpPrinter returns the function that prints a command's description, examples, arguments and
// flags. The login flags are explained only for dapple login; other commands list just their names.
// Unless all is set, rarely used commands and flags are left out.
func helpPrinter(all bool) kong.HelpPrinter {
	return func(options kong.HelpOptions, ctx *kong.Context) error {
		command, footer := ctx.Selected(), ""
		if command == nil {
			command = ctx.Model.Node
			fmt.Fprint(ctx.Stdout, firstScreen)
			arrangeCommands(command)
		} else {
			printExamples(ctx.Stdout, command)
		}
		if isServe(command) {
			arrangeServeFlags(command)
		}
		command.Help = "" // the description was printed above
		if command.FullPath() != "dapple login" {
			if common := hideLogin(command); len(common) > 0 {
				footer = fmt.Sprintf("\nNodes and login (see dapple help login):\n  %s\n", strings.Join(common, ", "))
			}
		}
		if !all {
			footer += hideRare(command)
		}
		if err := kong.DefaultHelpPrinter(options, ctx); err != nil {
			return err
		}
		_, err := fmt.Fprint(ctx.Stdout, footer)
		return err
	}
}

func printExamples(w io.Writer, command *kong.Node) {
	fmt.Fprintln(w, command.Help)
	if lines := examplesOf(command); len(lines) > 0 {
		fmt.Fprintf(w, "\nExamples:\n  %s\n", strings.Join(lines, "\n  "))
	}
	fmt.Fprintln(w)
}

// examplesOf returns the help examples of a command. For a command group, it returns the first example of
// each subcommand.
func examplesOf(command *kong.Node) (lines []string) {
	for _, below := range command.Children {
		if all := examplesOf(below); len(all) > 0 {
			lines = append(lines, all[0])
		}
	}
	if len(command.Children) > 0 {
		return lines[:min(maxExamples, len(lines))]
	}
	for line := range strings.Lines(examples) {
		if strings.HasPrefix(strings.TrimSuffix(line, "\n")+" ", command.FullPath()+" ") {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

// maxExamples is the maximum number of examples in the help of a command group.
const maxExamples = 5

// hideLogin hides a command's flags that select the nodes and the login, and returns the names of these flags.
func hideLogin(command *kong.Node) (names []string) {
	for _, flag := range command.Flags {
		if flag.Group != nil && flag.Group.Key == loginGroup {
			flag.Hidden = true
			names = append(names, "--"+flag.Name)
		}
	}
	return names
}
