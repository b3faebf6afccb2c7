// Package join makes a node a member of its cluster, and keeps its address known. A new node forms a cluster
// with others, or asks to join one. A restarted node first asks the other members which progress they
// remember for it.
//
// Start with form_cluster.go. Joiner.BecomeMember returns when the node may run Raft. Package members has
// the leader's side of a join.
package join
