// Package mover copies and deletes files for a catalogue: it leases jobs, does them and
// reports the results.
//
// It uses only the API, through package client. The catalogue decides what to do; this
// package never chooses a file.
//
// A Mover (mover.go) has three parts:
//
//   - The copier (copy*.go) makes copies.
//   - The deleter (deleter.go, deletion*.go, trash*.go, quarantine.go) moves files to the trash, and restores and purges
//     them. rename_and_purge.go has the only two functions that take a file away.
//   - The scrubber (scrubber.go, verify*.go, unvouched.go) reads stored files. damage.go and edited_files.go
//     decide about those that differ from the catalogue.
//
// They share a worker (file_access.go), which limits the time of each request to a storage. job_queue.go leases
// and reports jobs, and storage_marker.go checks the markers of storages.
package mover
