// Package storedpath finds the replicas whose file has a PFN, however the PFN and the replicas spell
// that path.
//
// It only reads, and commands do not use it: its rules may change without a feature level. Movers
// get its results with their jobs, and touch no file that another replica has.
//
// Start with finder.go.
package storedpath
