// Package cli has what every command needs: the login, the types of arguments, the output and the exit codes. It also
// has the commands that manage saved logins, and those for shell completion and the manual page.
//
// It owns the file with the saved logins. It talks to the nodes only through package client, never opens a data
// folder, and knows nothing of storage management.
//
// caller.go chooses the nodes and the login, saved_logins.go stores logins, and output.go prints lists and single
// items. Lists are streamed, so a long list needs no more memory than a short one.
package cli
