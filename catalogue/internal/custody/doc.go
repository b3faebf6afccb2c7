// Package custody decides which statements about a replica the catalogue trusts, since kv.Level10: who may
// vouch for a replica, what a mover's reading proves, what an ordinary account may register, and which
// tombstone a replica gets when a rule releases it.
//
// The commands are in the packages catalogue, rule, job and damage. Start with trust.go.
package custody
