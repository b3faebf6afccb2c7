// Package migration copies a catalogue from a running Rucio, or another Dapple, into a Dapple cluster
// over their REST APIs, and compares the two.
//
// It owns the order of the copy and the rules of what counts as equal. It keeps no state between runs:
// each run compares both sides and changes only what differs, so a run can be interrupted, and repeated
// runs converge while the source is still written to. It only reads from the source.
//
// Start with run.go (Copy, Compare). reference.go has the data that everything else refers to, such as
// accounts and RSEs; files.go, collections.go, contents.go and rules.go have the rest in the order in
// which it is copied. Removals wait in removal.go until everything is compared, because one limit counts
// for all of them. If the target is a Rucio, reaper.go first holds back those that would delete stored files
// which the source uses. ledger.go accounts for every record of the source.
package migration
