// Package operate has the commands for operators: they check that a node is ready, show and change
// the members and the leader, create join tokens, and manage login tokens and signing keys.
//
// These commands talk only to running nodes. Commands that work on a data folder or a backup are in
// cmd/dapple/program.
//
// Start with commands.go, which lists the commands. Logins, tables and exit codes come from package
// cli.
package operate
