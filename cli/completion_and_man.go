package cli

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	mangokong "github.com/alecthomas/mango-kong"
	kongcompletion "github.com/jotaen/kong-completion"
	"github.com/muesli/roff"
	"github.com/posener/complete"

	"github.com/dapple-catalogue/dapple/client"
)

// completionCmd prints a shell's completion script. The shell then runs dapple with the line in COMP_LINE,
// which Complete handles.
type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Help explains how to enable completion in each shell.
func (completionCmd) Help() string {
	return `Add one of these lines to the file that your shell reads at its start:

  source <(dapple completion bash)      # ~/.bashrc
  source <(dapple completion zsh)       # ~/.zshrc
  dapple completion fish | source       # ~/.config/fish/config.fish`
}

// Run prints the completion script.
func (c *completionCmd) Run(ctx *kong.Context) error {
	return (&kongcompletion.Completion{Shell: c.Shell, Code: true}).Run(ctx)
}

// Complete handles a completion request from a shell, and reports whether there was one. Names come from
// the cluster of the current login.
func Complete(ctx context.Context, parser *kong.Kong) bool {
	if os.Getenv("COMP_LINE") == "" {
		return false
	}
	options := []kongcompletion.Option{
		kongcompletion.WithPredictor("context", complete.PredictFunc(func(complete.Args) []string { return contextNames() })),
	}
	for kind, names := range completedNames {
		options = append(options, kongcompletion.WithPredictor(kind, complete.PredictFunc(func(typed complete.Args) []string {
			return listCompletions(ctx, func(ctx context.Context, api *client.Client) ([]string, error) { return names(ctx, api, typed.Last) })
		})))
	}
	removeEmptyEnums(parser.Model.Node)
	kongcompletion.Register(parser, options...)
	return true
}

// completedNames maps each predictor name to a function that lists its completions. typed is the prefix
// that the user has typed.
var completedNames = map[string]func(ctx context.Context, api *client.Client, typed string) ([]string, error){
	"rse":   func(ctx context.Context, api *client.Client, _ string) ([]string, error) { return rsesOf(ctx, api, "") },
	"scope": func(ctx context.Context, api *client.Client, _ string) ([]string, error) { return api.Scopes(ctx) },
	"account": func(ctx context.Context, api *client.Client, _ string) ([]string, error) {
		return accountNames(ctx, api)
	},
	"rule": ruleIDs,
}

// maxCompletions is the maximum number of rule ids offered as completions. A longer list would not
// help to choose.
const maxCompletions = 100

// ruleIDs lists ids that begin with what was typed, as short as tables show them.
func ruleIDs(ctx context.Context, api *client.Client, typed string) (ids []string, err error) {
	for rule, err := range atMost(api.ListRules(ctx, map[string]string{"id": typed + "*"}), maxCompletions) {
		if err != nil {
			return nil, err
		}
		ids = append(ids, rule.ID[:min(max(shownDigits, len(typed)), len(rule.ID))])
	}
	return ids, nil
}

// removeEmptyEnums removes the empty value, which stands for an unset flag, from the enum of every
// flag below node.
func removeEmptyEnums(node *kong.Node) {
	for _, flag := range node.Flags {
		flag.Enum = strings.TrimSuffix(flag.Enum, ",")
	}
	for _, child := range node.Children {
		removeEmptyEnums(child)
	}
}

func contextNames() []string {
	all, err := readContexts()
	if err != nil {
		return nil
	}
	return slices.Sorted(maps.Keys(all.Saved))
}

// completionTimeout bounds how long a user waits for names after pressing the key.
const completionTimeout = 2 * time.Second

// listCompletions calls list with the current login and returns its names. It gives up after
// completionTimeout and ignores errors.
func listCompletions(ctx context.Context, list func(context.Context, *client.Client) ([]string, error)) (names []string) {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	quiet := &Streams{Out: io.Discard, Err: io.Discard}
	_ = (&Connection{}).DoAs(quiet, "", func(api *client.Client) (err error) {
		names, err = list(ctx, api)
		return err
	})
	return names
}

// manCmd prints the manual page, which has all commands and flags.
type manCmd struct{}

const manDescription = `Dapple records which copies of which files exist at which storage elements. It speaks Rucio's REST API.
Start with "dapple login"; the commands that follow then need no flags for the nodes and the user.`

const manExitStatus = `0 if all went well, 1 for a failure, 2 for wrong flags or arguments.
Commands that ask a cluster also end with 5 (not logged in), 6 (not allowed), 7 (not found), 8 (conflict) or 9 (try again later).`

// Run prints the manual page in roff format.
func (manCmd) Run(parser *kong.Kong, s *Streams) error {
	root := *parser.Model.Node
	root.Help, root.Detail = "replicated catalogue of files", manDescription
	page := mangokong.NewManPage(1, &kong.Application{Node: &root}).WithSection("Exit status", manExitStatus)
	_, err := fmt.Fprint(s.Out, page.Build(roff.NewDocument()))
	return err
}
