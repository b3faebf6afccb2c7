// Package cli has the commands for users of a catalogue: logging in, and showing and changing DIDs,
// replicas, RSEs, scopes, accounts and rules. Its subpackage operate has the commands for
// operators.
//
// The package defines the arguments, output and exit codes of these commands, and owns the file
// with the saved logins. It talks to the nodes only through package client, and never opens a data
// folder.
//
// Start with commands.go, which lists the commands. session.go chooses the nodes and the login,
// saved_logins.go stores logins, and output.go prints lists and single items. The other files are
// named after a command group and a topic, such as rule_list_and_show.go and rule_change.go.
//
// Lists are streamed, so a long list needs no more memory than a short one.
package cli
