// Package migration copies a catalogue from one server to another over their REST APIs, and compares the two. The source is
// a Rucio or a Dapple, and is only read. The target is a Dapple, or a Rucio when migrating back.
//
// The package defines the order of the copy and what counts as equal. It keeps no state between runs: each run
// compares both sides and changes only the differences. So a run can be interrupted, and repeated runs converge
// while the source is still in use. In the code, "there" and "want" are the source's data, and "here" and "is"
// the target's.
//
// Start with copy_and_compare.go (Copy, Compare). accounts_scopes_rses_copy.go copies the data that everything
// else refers to, such as accounts and RSEs. files.go, collections.go, collection_contents.go, rules.go and
// rule_locks.go copy the rest, in that order. removal.go queues removals until everything is compared, because
// one limit applies to all of them. If the target is a Rucio, reaper_guard.go holds back the removals that
// would delete stored files which the source uses. record_counts.go accounts for every record of the source.
package migration
