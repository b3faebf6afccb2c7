// Package rule owns replication rules: what they want, the locks with which they protect replicas,
// and the choice of RSEs.
//
// A rule wants copies of a DID at some RSEs. Its locks are numbers in the records of the replicas
// (did.Replica.Locks), and the state of a lock follows from that of the replica (command.LockOf), so
// that a lock costs a few bytes and nothing has to be kept in step. A lock on a dataset names the
// RSEs that were chosen for its files.
//
// Everything that changes files, collections or rules ends in one operation: settle a DID, which makes the
// locks below it agree with the rules on it and above it. Follow calls it after every command for what the
// command has attached, detached or removed. Work that would take too long is queued in a table, and the
// leader proposes CarryOutRules until the table is empty.
//
// It moves no bytes: where a rule wants a file that is not there, package transfer keeps the request
// for a copy. It counts usage in package limit. The choice of RSEs uses a hash of the rule's id where
// Rucio draws lots, so that it is the same on every node.
//
// Start with settler.go, then read rse_choice.go and follow.go.
package rule
