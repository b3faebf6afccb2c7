// Package operate has the commands for the people who run the nodes: whether a node is ready, who is a member of
// the cluster and who leads it, how a new node joins, and which tokens and signing keys are valid.
//
// It asks running nodes only. Commands that work on a data folder or a backup are in cmd/dapple.
//
// Start with commands.go, which lists the commands. Logins, tables and exit codes are those of package cli.
package operate
