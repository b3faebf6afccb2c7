// Package replication follows what a leader sends to the other members: how much each has
// acknowledged, when it last answered, and the pipelines to it, which can be cut.
//
// It does not know the log or the state. Start with progress.go; pipeline.go keeps a failed pipeline of Raft
// from standing still, and early_append.go sends entries while the leader writes them. DESIGN.md lists
// the defects of Raft's library that the other files make up for.
package replication
