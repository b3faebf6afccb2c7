// Package rule implements replication rules: their records, the locks with which they protect replicas, and the
// choice of RSEs.
//
// A rule asks for copies of a DID at some RSEs. Its locks are rule numbers in the replica records
// (did.Replica.Locks). A lock's state follows from the replica's state (command.LockOf), so a lock costs a few
// bytes and has no state to keep in sync. A lock on a dataset records the RSEs that were chosen for the
// dataset's files.
//
// To settle a DID means to make the locks below it agree with the rules on it and above it. Every change of
// files, collections or rules ends in that operation. After each command, Follow settles the DIDs that the
// command attached, detached or removed. Each command has a budget of files. Further work is queued in
// kv.TableUnsettled, and the leader proposes CarryOutRules until that queue is empty.
//
// The package moves no data: package transfer stores the requests for copies, and package limit counts the quota. Where
// Rucio chooses RSEs at random, this package hashes the rule's id, so that every node makes the same choice.
//
// Start with settler.go, then read rse_choice.go and follow_changes.go.
package rule
