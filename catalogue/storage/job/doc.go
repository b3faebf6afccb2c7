// Package job leases copies, deletions and work on the trash to movers, and applies their reports. A
// reaper is a mover that deletes replicas.
//
// It never decides which copies are wanted. Package rule does, and keeps a request for each in package
// transfer. A report changes the state of a replica like any other command; package rule then ends the
// request and moves the locks.
//
// Start with copy_lease.go and deletion_lease.go. Each has its reports in a file beside it.
package job
