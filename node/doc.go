// Package node builds one node out of its parts. It opens them in order, connects the interfaces of
// one to the methods of another, and closes them in reverse order. It is the only package that sees
// all of them.
//
// It has no rules of the catalogue and no consensus. Its only logic is the leader's periodic work: it
// finds the tasks that are due in the state and proposes commands for them.
//
// Start with node.go (Start), shutdown.go (Close) and serve_flags.go, which declares the settings.
// cluster_adapter.go and api_adapter.go connect the parts; leader_work.go has the table of the leader's
// periodic work.
//
// Start returns an error only if nothing runs. A node that has failed closes Done, and its process
// must end.
package node
