package program

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// firstScreen is the introduction at the top of dapple help.
const firstScreen = `Dapple is a replica catalogue: it records which copies of which files exist on
which storage. It runs as a cluster, and serves Rucio's REST API.

Example, with a running server (dapple help serve):
  dapple login --url http://127.0.0.1:8080 --user admin
  dapple rse add STORE --protocol https://store.example.org/data
  dapple scope add lab
  dapple replica add STORE lab:run1.csv 1000  # register a copy of a file
  dapple replica list lab:run1.csv            # find its URLs
  dapple cluster status                       # check the nodes

`

// commandSections divide the commands in dapple help, in this order. All other commands follow them.
var commandSections = []struct {
	title string
	names []string
}{
	{"The catalogue", []string{"login", "replica", "did", "ls", "rse", "scope", "account", "changes", "import", "dump"}},
	{"The cluster", []string{"serve", "dev", "cluster", "tls", "token", "health", "cluster-key", "join-token", "skip-entry"}},
	{"Managing storage", []string{"add", "put", "get", "verify", "check", "rule", "subscription", "mover", "trash", "free"}},
}

// rareCommands are aliases, and commands for developers, scripts and emergencies. To keep the help short, they are
// listed only by dapple help --all. The manual and the shell's completion have them.
var rareCommands = []string{
	"dapple bench", "dapple cluster-key", "dapple health", "dapple join-token", "dapple man", "dapple shadow", "dapple skip-entry",
	"dapple rse protocols", "dapple rse set-protocol", "dapple rse delete-protocol",
	"dapple account add-identity", "dapple account delete-identity", "dapple account limit",
}

// storagePrefix is the prefix of the flags for access to storage servers. Only the help of dapple
// mover explains them.
const storagePrefix = "storage-"

// arrangeCommands sorts the commands into commandSections.
func arrangeCommands(program *kong.Node) {
	left := slices.Clone(program.Children)
	program.Children = nil

	for _, section := range commandSections {
		group := &kong.Group{Key: section.title, Title: section.title + ":"}
		for _, name := range section.names {
			if i := slices.IndexFunc(left, func(c *kong.Node) bool { return c.Name == name }); i >= 0 { // Windows lacks some
				left[i].Group = group
				program.Children = append(program.Children, left[i])
				left = slices.Delete(left, i, i+1)
			}
		}
	}

	other := &kong.Group{Key: "other", Title: "Other commands:"}
	for _, command := range left {
		command.Group = other
	}
	program.Children = append(program.Children, left...)
}

// hideRare hides the rare subcommands and flags of a command. It returns a footer that says how to
// see them, or "" if it hid none.
func hideRare(command *kong.Node) (footer string) {
	hidden, storage := false, false
	for _, below := range command.Children {
		if slices.Contains(rareCommands, below.FullPath()) {
			below.Hidden, hidden = true, true
		}
	}
	for _, flag := range command.Flags {
		switch {
		case flag.Tag.Has("rare"), isRareNodeFlag(command, flag):
			flag.Hidden, hidden = true, true
		case flag.Tag.Prefix == storagePrefix && command.Name != "mover":
			flag.Hidden, storage = true, true
		}
	}
	if storage {
		footer = "\nStorage servers (see dapple help mover):\n  --storage-ca, --storage-password-folder, --storage-token-file and others\n"
	}
	if hidden {
		footer += fmt.Sprintf("\nRun %q to also see what is rarely needed.\n", strings.Replace(command.FullPath(), "dapple", "dapple help --all", 1))
	}
	return footer
}
