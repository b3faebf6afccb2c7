// Package replication wraps the network transport of the Raft library, and works around the library's defects. It
// tracks each member's acknowledged entries and last response, and can close the pipelines to a member.
//
// It does not know the log or the state. Start with progress.go; pipeline.go keeps a failed pipeline
// from blocking, and early_append.go sends entries while the leader writes them. DESIGN.md lists
// the defects of Raft's library that the other files make up for.
package replication
