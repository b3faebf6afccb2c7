// Package report computes totals over the catalogue: its growth, its largest datasets, and their size by a metadata key.
//
// It only reads, and stores nothing. Packages rse and limit keep the histories, and package transfer the traffic. Reports
// that grow with the number of datasets are read in parts, so that no request reads the whole catalogue.
//
// Start with paging.go.
package report
