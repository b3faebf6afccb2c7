// Package mover copies and deletes files for a catalogue: it leases jobs, does them and
// reports the results.
//
// It uses only the API, through package client. The catalogue decides what to do; this
// package never chooses a file.
//
// Start with run.go. queue.go leases, keeps and reports jobs, slot.go says how many run at a time,
// and copy.go makes one copy. scrub.go, unvouched.go and destination.go read stored files; damage.go and
// changed.go decide about those that differ. verify.go reads the copies of given files.
// deletion_file.go moves a file to the trash, trash_jobs.go restores and purges it, and gate.go has the
// only two functions that take a file away.
package mover
