// Package cli has the commands for users of a catalogue: logging in, and showing and changing DIDs,
// replicas, RSEs, scopes, accounts and rules.
//
// The other commands live in the packages beside this one:
//
//   - program lists all commands in main.go, and maps errors to exit codes. It has the commands that
//     run a node or a tool, such as serve, mover, import and migrate, those for backups, and cluster check-upgrade.
//   - operate has the commands that manage a running cluster: health, members, tokens and keys.
//   - addcmd, copycmd (get and put), freecmd, trashcmd and verifycmd have the commands that
//     work on stored files. They import this package for the login and the output.
//
// The remaining packages hold parts of commands, such as renaming for did rename.
//
// The package defines the arguments, output and exit codes of these commands, and owns the file
// with the saved logins. It talks to the nodes only through package client, and never opens a data
// folder.
//
// Start with commands.go, which lists the commands. caller.go chooses the nodes and the login,
// saved_logins.go stores logins, and output.go prints lists and single items. The other files are
// named after a command group and a topic, such as rule_list_and_show.go and rule_change.go.
//
// Lists are streamed, so a long list needs no more memory than a short one.
package cli
