// Package reports serves totals over the catalogue for the people who operate and pay for storage: usage by
// account, growth, transfers, and the largest datasets.
//
// The catalogue's package report computes the totals. Reports by dataset come in parts, and each part says
// where the next one begins.
//
// Start with reports.go.
package reports
