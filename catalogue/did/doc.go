// Package did owns the records of DIDs and of everything that belongs to them: replicas,
// attachments, constituents of archives, metadata, lifetimes, and declarations about bad replicas.
// It reads and writes single records and scans up and down the tree of collections.
//
// It never executes a command and checks no permission; package catalogue does both.
//
// The record of a file contains all its replicas. Every attachment has a reverse, either as the
// home in the child's record or in the table of parents. The length, size and events of a dataset
// equal the sums over its files. Hidden collections are in no other collection, and queries leave
// them out.
//
// Start with did_record.go, replica_record.go and did.go, then read attachment.go and parent.go.
package did
