// Package raftlog keeps Raft's log, term and vote on disk, and the node's small files beside them.
//
// Every entry, number and small file carries a checksum, which is verified whenever it is read.
// bbolt panics at a damaged page; here that is an error with halt.ErrLogDamaged in its chain.
//
// The package knows one node's files, and neither peers nor the state machine. Start with store.go.
// journal.go stores small appends with one sync, and raft_store.go is Raft's view of the store.
// entry_skip.go changes the log of a stopped node, log_check.go verifies it, and small_file.go writes the node's JSON files.
package raftlog
