// Package storedpath finds the replicas that are stored at a given PFN, however the PFN and the replicas
// spell that path.
//
// It only reads. Movers get its results with their jobs, and touch no stored file that belongs to
// another replica. Apply uses Set, so a change to set.go or spelling.go needs a feature level.
//
// Start with finder.go.
package storedpath
