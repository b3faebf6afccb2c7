// Package cluster is consensus and membership. It forms or joins a cluster, runs Raft, elects and
// watches the leader, appends commands proposed at any node to the log, and says which index a read
// must wait for.
//
// It moves commands as opaque bytes and results as code and bytes. It never knows what a command
// does: the state machine is an interface (core/config.go).
//
// A Member is made of parts, each a package below: core, join, watch, read, write and members, in the
// order in which they know each other. Start with member.go, which puts them together; DESIGN.md has the
// table. This package has only the code that needs all parts:
// the leader's work, the stop, the status and the metrics.
//
// Invariants: a node without a cluster runs no Raft; a data folder votes under one incarnation
// only; a command proposed once takes effect at most once; only CodeUnknownOutcome leaves open
// whether it did. Each part's DESIGN.md gives the reasons.
package cluster
