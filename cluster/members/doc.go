// Package members changes which nodes are members of the cluster and which of them vote. Only the leader does so.
// It admits nodes that ask to join (admit.go), and makes automatic changes and those that operators request
// (change.go).
//
// Package voters decides which changes are safe, and package admission decides which nodes may join.
package members
