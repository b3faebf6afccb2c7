// Package ruciodb serves reads of Rucio's REST API directly from Rucio's PostgreSQL database, for programs that
// read a whole catalogue, for which Rucio's server would be too slow.
//
// It contains the SQL, and the logic that Rucio's server applies to the rows, such as building PFNs. It serves
// the reads that package migration sends, with only the keys that migration uses. It also serves some of
// Dapple's reads, for data that Rucio's server does not report, and counts the rows of tables. Its connections
// are read-only.
//
// Start with database.go (Open, Database). transport.go lets a client.Client call the package within the
// process. routes.go lists the routes. simple_reads.go has the reads that are one statement, and says how to
// add one. The other files have reads in several steps.
//
// A statement on DIDs, contents, replicas or rules returns a bounded number of rows, so that a standby server
// rarely cancels it. Declarations of bad replicas are counted in one statement, and read in one per RSE.
// Statements are retried after transient errors.
package ruciodb
