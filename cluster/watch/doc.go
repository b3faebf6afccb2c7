// Package watch is what a node knows of the other members: who answers, how far each is, and who can be relied
// on. It raises the alarms that follow, and lets another voter lead if this node should not.
//
// Start with watch.go. The leader polls the members (poll.go). A node whose leader does not answer probes them
// (probe.go) to find out whether there is a majority (quorum.go), and why it has no leader (leader_fault.go).
package watch
