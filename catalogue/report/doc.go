// Package report sums up what the catalogue holds: how it grows, its largest datasets, and their size by
// a key of the metadata.
//
// It only reads, and keeps nothing itself. Histories belong to packages rse and limit, what movers copied
// belongs to package transfer. Reports that grow with the number of datasets are read in parts, so that no
// request reads the whole catalogue.
//
// Start with part.go.
package report
