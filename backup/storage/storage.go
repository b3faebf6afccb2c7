// Package storage keeps programs compiling that were written for release 0.1.0, and use its types and functions for
// backup locations. They are aliases of package storage at the root of the module.
package storage

import "github.com/dapple-catalogue/dapple/storage"

// Place is a folder or a bucket with backups.
type Place = storage.Place

// S3 says how to reach an object store.
type S3 = storage.S3

// Open returns the folder or bucket that a location names.
func Open(location string, s3 S3) (Place, error) { return storage.Open(location, s3) }

// Split splits the location of a file into its folder or bucket, and the file's name.
func Split(location string) (place, name string) { return storage.Split(location) }

// CheckFolder returns an error if a location is a folder that does not exist.
func CheckFolder(location string) error { return storage.CheckFolder(location) }
