// Package custody decides whose word about a replica counts, since kv.Level10: who may vouch for a replica, what a
// mover's reading proves, what an ordinary account may register, and what a rule gives back when it ends.
//
// The commands are in the packages catalogue, rule, job and damage. Start with trust.go.
package custody
