// Package movers serves the programs that move bytes: movers lease copies to make, reapers lease
// replicas to delete, and both report the outcome.
//
// It decides nothing: the packages job and transfer of the catalogue assign the jobs. Rucio's own routes
// for transfer requests are in package rules.
//
// Start with copies.go.
package movers
