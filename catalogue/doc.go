// Package catalogue executes the commands on DIDs and replicas. Start with replica_add.go and did_add.go.
//
// It is pure: no disk, clock, random number, network or goroutine, and no map iteration that could
// affect a result. Every node runs the same commands in the order of the log and must reach the
// same state. A refusal must leave no trace, so a command checks before it writes, unless the registry
// marks it as one whose writes apply can undo.
// The texts of refusals are stored with the responses, so they must not change either (command.Error).
// invariants.Check lists what is always true of the stored records.
//
// The lists below name every package in this folder. Within a list, a package imports only those before it.
//
// # Records
//
// This package builds on these:
//
//   - kv: keys, the encoding of records, views, feature levels, and the cache of reference data
//   - unicode15: quotes, cases and classes of characters by Unicode 15.0, whatever version Go has
//   - names: the syntax of names, paths and metadata keys
//   - changes: the change feed
//   - apikey: the text and the record of an API key
//   - rseattr: the attributes of RSEs and other settings of Rucio, and which of them have an effect
//   - account: accounts, identities, scopes, tokens and permissions
//   - rseindex: the index of files by RSE
//   - rse: storage elements, with their protocols, counters, expressions, paths and PFNs
//   - signedurl: the signatures in URLs
//   - metaindex: the index of GUIDs and other metadata
//   - did: the records of DIDs, with their replicas, checksums, attachments and metadata
//   - share: each account's share of work, rules and other common resources
//   - limit: the quotas of accounts, and their usage
//   - storedpath: the search for all replicas with one stored path
//
// # Reads, and work on the whole catalogue
//
// This package imports none of these:
//
//   - rangetime: the times in the conditions of searches
//   - where: conditions on metadata, as the command line and the console take them
//   - pfnquery: the queries of PFNs that a registration would lose; apply does not use it
//   - query: lists and searches
//   - report: reports on growth, on the largest datasets, and on the size of datasets by metadata value
//   - exchange: imports RSEs, distances and accounts that another catalogue has exported
//   - confine: the tables, commands, refusal texts and events that a confined account may reach
//   - indexes: adds the records of an upgraded catalogue to the indexes
//   - upgrade: finds the stored settings whose effect changes at a higher feature level
//   - rewind: corrects future dates in the state during a recovery
//   - invariants: a scan that checks the consistency of all records
//   - registry: every command with its function, for the state machine and the tests of the API
//
// # Storage management
//
// A reader of the catalogue can skip the folder storage. This package calls trash, custody and transfer, because
// their records change together with replicas. The packages from rule on build on this package.
//
//   - storage/idset: unions and intersections of the indexes of rules and of the trash
//   - storage/trash: the records of the files in the trash of an RSE
//   - storage/custody: who may vouch for a replica, and what an ordinary account may register
//   - storage/transfer: requests for copies that rules wait for, and their assignment to movers
//   - storage/rule: rules and their locks
//   - storage/subscription: subscriptions, which create rules for new collections that match a filter
//   - storage/damage: declares damaged and suspicious replicas bad, at a limited rate
//   - storage/job: the copies, deletions and work on the trash that movers lease, and the movers' reports
//
// # For tests
//
//   - txtest: runs commands in memory
//   - did/didtest: reads DIDs by name
//   - replaytest: compares a catalogue with the replay of its change feed
package catalogue
