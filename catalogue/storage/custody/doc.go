// Package custody decides which statements about a replica the catalogue trusts, since feature level 10: who may vouch for a
// replica, what a mover's reading proves, what an ordinary account may register, and which tombstone a replica gets
// when a rule releases it.
//
// To vouch for a replica is to confirm that it exists and has the right content. Accounts that are trusted at the RSE
// may do so, and so may the owner of the file or its scope. Any other account is a stranger to the file, and a replica
// that it registers is only a claim.
//
// The commands are in the packages catalogue, rule, job and damage. Start with trust.go.
package custody
