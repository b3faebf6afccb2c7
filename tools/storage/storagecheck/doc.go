// Package storagecheck compares the storage of an RSE with the catalogue. It finds lost files,
// which are missing from the storage, and dark files, which the catalogue does not know
// (docs/tools/storage-check.md).
//
// It uses only the API, through package client, and package dump for Rucio's replica dumps. It
// never deletes a file.
//
// Start with compare_with_catalogue.go. replica_dump.go and listing_file.go read the two sides, and
// lost_or_dark.go encodes each side's data about a path and classifies the path. sort.go merges the records on
// disk, so memory does not grow with the RSE. confirm_missing.go asks the storage for unlisted files, and
// declare_and_quarantine.go acts on the results.
package storagecheck
