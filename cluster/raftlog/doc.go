// Package raftlog keeps Raft's log, term and vote on disk, and the node's small files beside them.
//
// Every entry, number and small file carries a checksum, which is verified whenever it is read.
// bbolt panics at a damaged page; here that is an error with halt.ErrLogDamaged in its chain.
//
// The package knows one node's files, and neither peers nor the state machine. Start with store.go.
// journal.go takes small appends with one sync, raft_store.go is the view of the store that Raft gets, entry_skip.go changes the log of a stopped
// node, log_check.go verifies it, small_file.go writes the node's JSON files.
package raftlog
