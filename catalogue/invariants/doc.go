// Package invariants checks a whole catalogue: every record has its canonical encoding, every reference
// has its target, and every counter equals a recount.
//
// It never repairs anything. A check reads all records, so it never runs as part of a request. It
// reports at most 20 violations. A record that does not parse is a violation, and does not end the
// check.
//
// Start with Check in invariants.go, which has a line for each table. A new table needs a line there.
package invariants
