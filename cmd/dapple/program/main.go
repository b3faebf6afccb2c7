package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cataloguecmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/operate"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/addcmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/copycmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/freecmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/movercmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/rulecmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/trashcmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/verifycmd"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/halt"

	"github.com/alecthomas/kong"
)

// commandLine is the kong grammar of all commands.
type commandLine struct {
	Login        cli.Login             `cmd:"" help:"Log in, and save the login for the commands that follow."`
	Logout       cli.Logout            `cmd:"" help:"Revoke and forget the saved login."`
	Whoami       cli.Whoami            `cmd:"" help:"Show the current account and server."`
	Context      cli.ContextCommands   `cmd:"" help:"List saved logins, and switch between them."`
	Ls           cataloguecmd.Ls       `cmd:"" help:"List the files and folders of a scope, and find files."`
	DID          cataloguecmd.DID      `cmd:"" name:"did" help:"Show and change files, datasets and containers."`
	Replica      cataloguecmd.Replica  `cmd:"" help:"Show and change the copies of files at RSEs."`
	Rule         rulecmd.Rules         `cmd:"" help:"Show and change replication rules."`
	Subscription rulecmd.Subscriptions `cmd:"" help:"Show and change subscriptions, which add rules to new datasets."`
	RSE          cataloguecmd.RSE      `cmd:"" name:"rse" help:"Show and change storage elements (RSEs)."`
	Scope        cataloguecmd.Scope    `cmd:"" help:"List and add scopes."`
	Account      cataloguecmd.Account  `cmd:"" help:"Manage accounts, their logins and their quotas."`
	Usage        cataloguecmd.Usage    `cmd:"" help:"Show the space that an account uses, and its quotas."`
	Report       cataloguecmd.Report   `cmd:"" help:"Print reports on usage, growth, transfers and large datasets."`
	Changes      cataloguecmd.Changes  `cmd:"" help:"Print the changes to the catalogue, or follow them live."`

	Put     copycmd.Put       `cmd:"" help:"Upload files and folders into a dataset."`
	Get     copycmd.Get       `cmd:"" help:"Download files, datasets and containers into a folder."`
	Add     addcmd.Command    `cmd:"" help:"Catalogue a folder in place, with checksums."`
	Verify  verifycmd.Command `cmd:"" help:"Read every copy, and name the damaged, changed and missing ones."`
	Free    freecmd.Command   `cmd:"" help:"Remove originals from a catalogued folder once they are safe elsewhere."`
	Trash   trashcmd.Commands `cmd:"" help:"List and restore deleted files, or destroy them early."`
	Import  importCmd         `cmd:"" help:"Register files, replicas and datasets from a list."`
	Dump    dumpCmd           `cmd:"" help:"Write the files and replicas of a catalogue to a file."`
	Check   movercmd.Check    `cmd:"" help:"Compare the storage of an RSE with the catalogue: find missing and dark files."`
	Migrate migrateCmd        `cmd:"" help:"Keep a copy of a running Rucio in sync until you cut over."`

	serverCommands       `embed:""`
	operate.NodeCommands `embed:""`
	Mover                movercmd.Mover `cmd:"" help:"Run the transfer agent: copy and delete files to satisfy rules."`
	Shadow               shadowCmd      `cmd:"" help:"Run a proxy in front of Rucio, and compare its responses with those of a cluster."`

	Cluster                  clusterCmd    `cmd:"" help:"Show and change the members of a cluster; back up, restore and recover it."`
	ClusterKey               clusterKeyCmd `cmd:"" help:"Print a new key for --cluster-key-file."`
	TLS                      tlsCmd        `cmd:"" name:"tls" help:"Create certificates for the nodes of a cluster."`
	operate.OperatorCommands `embed:""`

	Bench             benchCmd `cmd:"" help:"Measure the speed of a Dapple or Rucio server."`
	cli.ShellCommands `embed:""`
	Version           versionCmd `cmd:"" help:"Print the version."`
}

// Main runs the command that the arguments of the process name, and returns its exit code.
func Main() int {
	if isService(os.Args[1:]) {
		surviveSignals()
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return run(ctx, os.Args[1:], os.Stdout, os.Stderr)
}

// isExtraArgument reports whether kong has refused a surplus argument. It has no type for this error.
func isExtraArgument(err error) bool { return strings.HasPrefix(err.Error(), "unexpected argument") }

// run parses the arguments, runs the command and returns the exit code. It ends soon after ctx
// does.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) (code int) {
	wholeHelp := len(args) > 0 && args[0] == "help" && slices.Contains(args, "--all")
	args = rewriteHelpAndVersion(args)
	output, streams := service.NewOutput(stdout, stderr), &cli.Streams{Out: stdout, Err: stderr}
	defer output.Close()
	if isService(args) {
		streams, stderr = output.QueuedStreams(), output.Err
	}
	stderr, streams.Err = filetree.Escaping(stderr), filetree.Escaping(streams.Err) // messages have users' texts

	var c commandLine
	done := false
	parser, err := newParser(&c,
		buildOnlyNamedCommand(args),
		kong.Writers(stdout, stderr),
		kong.Exit(func(status int) { done, code = true, status }),
		kong.BindTo(ctx, (*context.Context)(nil)),
		kong.Bind(streams, output),
		kong.Help(helpPrinter(wholeHelp)),
	)
	if err != nil {
		fmt.Fprintln(stderr, "dapple:", err)
		return exitFailure
	}
	if cli.Complete(ctx, parser) {
		return code
	}
	if namesNoCommand(parser, args) {
		_, _ = parser.Parse(append(args, "--help"))
		return exitUsage
	}
	parsed, err := parser.Parse(replaceAliases(parser, args))
	if done { // help was asked for and printed
		return code
	}
	report := newMessages(stderr, parsed)
	if wrong, ok := errors.AsType[*kong.ParseError](err); ok {
		report = newMessages(stderr, wrong.Context)
	}
	if parsed == nil || parsed.Command() != "version" {
		if refusal := checkEnvironment(&c, parser, parsed, report); refusal != nil {
			report.fail(refusal.Error())
			return exitUsage
		}
	}
	if halt.IsShortage(err) { // the configuration file could not be opened, but is not wrong
		report.fail(err.Error())
		return exitFailure
	}
	if err != nil {
		// Remove "" from the allowed values that kong lists: it only stands for an unset flag.
		message := strings.Replace(err.Error(), `,"" but got`, " but got", 1)
		if isExtraArgument(err) {
			switch commandOf(err) {
			case "dapple rule add":
				message += "; if the shell has replaced a * by names of files, put it in quotes: '*'"
			case "dapple get":
				message += "; write the flags after the folder, and repeat --where for each condition"
			}
		}
		report.fail(fmt.Sprintf("%s\nRun \"%s --help\" for examples and flags.", message, commandOf(err)))
		return exitUsage
	}
	return runCommand(ctx, parsed, stderr)
}

// runCommand runs a parsed command, prints its error and returns the exit code.
func runCommand(ctx context.Context, parsed *kong.Context, stderr io.Writer) int {
	if err := parsed.Run(); err != nil {
		var exit kong.ExitCoder
		coded := errors.As(err, &exit)
		if !coded && ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = errors.New("interrupted") // the user need not know which request was cancelled
		}
		newMessages(stderr, parsed).fail(err.Error())
		if coded && exit.ExitCode() == cli.ExitLogin && selectsByOwner(parsed) {
			fmt.Fprintln(stderr, "--account is who asks; to select what belongs to an account, use --owner")
		}
		if coded {
			return exit.ExitCode()
		}
		return exitFailure
	}
	return 0
}

// namesNoCommand reports whether args is empty, or names only a command group.
func namesNoCommand(parser *kong.Kong, args []string) bool {
	group := parser.Model.Node
	for _, name := range args {
		at := slices.IndexFunc(group.Children, func(below *kong.Node) bool { return below.Name == name })
		if at < 0 {
			return false
		}
		group = group.Children[at]
	}
	return len(group.Children) > 0
}

// commandAliases maps subcommand names that are common in other programs to Dapple's names.
var commandAliases = map[string]string{"ls": "list", "rm": "delete", "get": "show"}

// replaceAliases replaces an alias from commandAliases in args, such as ls, with the real command
// name.
func replaceAliases(parser *kong.Kong, args []string) []string {
	for _, group := range parser.Model.Children {
		if len(args) < 2 || group.Name != args[0] {
			continue
		}
		for _, command := range group.Children {
			if command.Name == commandAliases[args[1]] {
				return slices.Concat(args[:1], []string{command.Name}, args[2:])
			}
		}
	}
	return args
}

// selectsByOwner reports whether the user gave --account to a command that also has --owner. Users confuse the two
// flags: --account names the account to act as, while --owner selects what belongs to an account.
func selectsByOwner(parsed *kong.Context) bool {
	owner, account := false, false
	for _, flag := range parsed.Flags() {
		owner = owner || flag.Name == "owner"
		account = account || flag.Name == "account" && flag.Set
	}
	return owner && account
}

// rewriteHelpAndVersion rewrites "--version" and "help ..." to the equivalent arguments that the
// parser knows.
func rewriteHelpAndVersion(args []string) []string {
	switch {
	case len(args) == 1 && args[0] == "--version":
		return []string{"version"}
	case len(args) > 0 && args[0] == "help":
		return append(slices.DeleteFunc(slices.Clone(args[1:]), func(arg string) bool { return arg == "--all" }), "--help")
	}
	return args
}

// commandOf returns the full name of the command that a parse error belongs to.
func commandOf(err error) string {
	if wrong, ok := errors.AsType[*kong.ParseError](err); ok && wrong.Context != nil {
		if command := wrong.Context.Selected(); command != nil {
			return command.FullPath()
		}
	}
	return "dapple"
}

// newParser returns the parser of the command line. Each flag has an environment variable and a key in the
// configuration file.
func newParser(c *commandLine, options ...kong.Option) (*kong.Kong, error) {
	return kong.New(c, append([]kong.Option{
		kong.Name("dapple"),
		kong.Description("A replicated catalogue of file replicas that speaks Rucio's REST API."),
		kong.DefaultEnvars("DAPPLE"),
		kong.Vars{"http_port": cli.DefaultPort, "reason_missing": command.ReasonMissing},
		declareServerTags(),
		flagMappers(),
		kong.PostBuild(tidyArguments),
		kong.ExplicitGroups([]kong.Group{
			{Key: loginGroup, Title: "Nodes and login:"},
		}),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true}),
		kong.Help(helpPrinter(false)),
	}, options...)...)
}
