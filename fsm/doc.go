// Package fsm is the state machine behind Raft. It owns the catalogue's store: a Pebble database, the
// views that requests read, the sequences that deduplicate retried commands, and snapshots.
//
// It never decides what a command does (package catalogue does), and knows neither peers nor HTTP.
// Apply reads only the entry and the store: no clock, no random numbers, no environment.
//
// Start with entry_apply.go (an entry becomes results), then command_apply.go and entry_commit.go.
// snapshot_write.go, snapshot_send.go, snapshot_receive.go and snapshot_install.go follow a snapshot
// from one node to another. stopped_state.go verifies the state of a stopped node.
//
// Invariants: an entry takes effect once, atomically and in log order. The same log gives the same
// state on every node. After the first failure, nothing more is applied, read or written. DESIGN.md
// gives the reasons.
package fsm
