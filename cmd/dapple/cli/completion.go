package cli

import (
	"context"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	kongcompletion "github.com/jotaen/kong-completion"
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

// completedNames maps each kind of argument that the shell can complete, such as "rse", to a function that lists its
// values. typed is the prefix that the user has typed.
var completedNames = map[string]func(ctx context.Context, api *client.Client, typed string) ([]string, error){
	"rse":   func(ctx context.Context, api *client.Client, _ string) ([]string, error) { return RSEsOf(ctx, api, "") },
	"scope": func(ctx context.Context, api *client.Client, _ string) ([]string, error) { return api.Scopes(ctx) },
	"account": func(ctx context.Context, api *client.Client, _ string) ([]string, error) {
		return accountNames(ctx, api)
	},
	"rule": ruleIDs,
}

// maxCompletions is the maximum number of rule ids offered as completions. A longer list would not
// help to choose.
const maxCompletions = 100

// ruleIDs returns the ids of the rules that begin with typed, for shell completion. It shortens them to the length
// at which the CLI's tables print them.
func ruleIDs(ctx context.Context, api *client.Client, typed string) (ids []string, err error) {
	for rule, err := range AtMost(api.ListRules(ctx, map[string]string{"id": typed + "*"}), maxCompletions) {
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

// completionTimeout bounds how long shell completion waits for names from the server after the user presses Tab.
const completionTimeout = 2 * time.Second

// listCompletions calls list with the current login and returns its names. It gives up after
// completionTimeout and ignores errors.
func listCompletions(ctx context.Context, list func(context.Context, *client.Client) ([]string, error)) (names []string) {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	quiet := &Streams{Out: io.Discard, Err: io.Discard}
	_ = (&Connection{}).DoAtAnyLevelAs(quiet, "", func(api *client.Client) (err error) {
		names, err = list(ctx, api)
		return err
	})
	return names
}
