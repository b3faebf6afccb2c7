// Package watch monitors the other members: whether each responds, its progress, and its health. It raises
// the resulting alarms, and transfers leadership if this node should not lead.
//
// Start with watch.go. The leader polls the members (poll.go). A node whose leader does not respond probes them
// (probe.go) to find out whether there is a majority (quorum.go), and why it has no leader (leader_fault.go).
package watch
