// Package storagecheck compares what the storage of an RSE holds with what the catalogue says. It
// finds lost files, which are missing from the storage, and dark ones, which the catalogue does not
// know (docs/tools/storage-check.md).
//
// It uses only the API, through package client, and package dump for Rucio's replica dumps. It never
// deletes a file.
//
// Start with run.go. catalogue.go and listing.go read the two sides, record.go is what both say about
// a path, and sort.go brings that together on disk: memory does not grow with the RSE. act.go declares
// lost files bad and quarantines dark ones.
package storagecheck
