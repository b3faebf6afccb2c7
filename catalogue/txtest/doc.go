// Package txtest runs commands in memory, for tests of the catalogue's packages.
//
// Tx is a changes.Tx over a map that keeps a change feed as the state machine does. Done and
// Refused run one command on it; Refused also checks that the command has written nothing. The
// package never replaces the state machine: it neither counts revisions nor drops the writes of a
// failed command, so tests pass the stamp of every command themselves.
//
// Start with run_command.go.
package txtest
