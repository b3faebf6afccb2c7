package program

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// firstScreen is the introduction at the top of dapple help.
const firstScreen = `Dapple is a replica catalogue: it records which copies of which files exist on
which storage. It can also make those copies, and check them.

Example, with a running server (dapple help serve):
  dapple login --url http://127.0.0.1:8080 --user admin
  dapple add /data lab:all                # catalogue a folder
  dapple rse add DISK2 /mnt/backup        # add a second location
  dapple rule add lab:all 1 DISK2 --wait  # keep a copy there
  dapple verify lab:all                   # check every copy
  dapple get lab:all ./copy               # download the dataset

`

// everydayCommands are listed first, in this order.
var everydayCommands = []string{"serve", "login", "add", "put", "get", "verify", "did", "rule", "rse", "trash", "mover", "import"}

// rareCommands are aliases, and commands for developers, scripts and emergencies. To keep the help short, they are
// listed only by dapple help --all. The manual and the shell's completion have them.
var rareCommands = []string{
	"dapple bench", "dapple cluster-key", "dapple health", "dapple join-token", "dapple man", "dapple shadow", "dapple skip-entry",
	"dapple rse protocols", "dapple rse set-protocol", "dapple rse delete-protocol",
	"dapple account add-identity", "dapple account delete-identity", "dapple account limit",
}

// rareFlags are aliases and flags for developers.
var rareFlags = []string{"debug-addr", "net-http", "no-log-journal", "write-log-first"}

// storagePrefix is the prefix of the flags for access to storage servers. Only the help of dapple
// mover explains them.
const storagePrefix = "storage-"

// putEverydayFirst moves the everyday commands into a group at the beginning.
func putEverydayFirst(program *kong.Node) {
	everyday := &kong.Group{Key: "everyday", Title: "Everyday commands:"}
	rank := func(command *kong.Node) int {
		if i := slices.Index(everydayCommands, command.Name); i >= 0 {
			command.Group = everyday
			return i
		}
		return len(everydayCommands)
	}
	slices.SortStableFunc(program.Children, func(a, b *kong.Node) int { return rank(a) - rank(b) })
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
		case slices.Contains(rareFlags, flag.Name) || flag.Tag.Has("rare"):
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
