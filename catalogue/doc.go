// Package catalogue executes the commands on DIDs and replicas. Package query, which imports it, serves
// lists and searches, and package invariants checks the stored state.
//
// It is pure: no disk, clock, random number, network or goroutine, and no map iteration that could
// affect a result. Every node runs the same commands in the order of the log and must reach the
// same state. A command checks everything before it writes, because a refusal must leave no trace.
// The texts of refusals are stored with the responses, so they must not change either (command.Error).
// invariants.Check lists what is always true of the stored records.
//
// The packages below it have one area each. Every package imports only those before it:
//
//   - kv: keys, records, views, the cache of reference data
//   - names: the syntax of names, paths and metadata keys
//   - changes: the change feed
//   - account: accounts, identities, scopes, permissions
//   - rse: storage elements, expressions, paths and PFNs
//   - did: the records of DIDs and replicas
//   - limit: the quotas of accounts
//   - transfer: requests for copies, and their assignment to movers
//   - txtest: runs commands in memory, for tests
//
// Start with did_add.go and replica_add.go.
package catalogue
