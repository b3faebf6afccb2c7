// Package write appends commands proposed at any node to the log, and returns their results. A
// command takes effect at most once.
//
// Start with propose.go. A Proposal (proposal.go) is one pending command. It counts the copies that were sent,
// so that it can be sent again. It waits in a Queue (queue.go), where the nodes that forward commands take
// turns, and gets its number from a Sequence (sequence.go). The dispatcher (batch_dispatch.go) takes groups of
// proposals. The leader checks them (command_check.go) and appends them as entries (log_entry.go); other nodes
// send them to the leader (forward.go).
package write
