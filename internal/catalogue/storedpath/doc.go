// Package storedpath finds the replicas that are stored at a given PFN, however the PFN and the replicas
// spell that path.
//
// It only reads, and commands do not use it: its rules may change without a feature level. Movers
// get its results with their jobs, and touch no stored file that belongs to another replica.
//
// Start with finder.go.
package storedpath
