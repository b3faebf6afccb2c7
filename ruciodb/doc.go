// Package ruciodb answers reads of Rucio's REST API from Rucio's PostgreSQL database, for programs that
// read a whole catalogue, to which Rucio's server would be too slow.
//
// It owns the SQL and what Rucio's server makes of the rows, such as PFNs. It serves the reads that
// package migration sends, and answers each like the server, without the keys that it does not use. It also
// serves some reads of a Dapple, for what Rucio's server does not tell, and counts the tables. It never
// writes: its connections refuse to.
//
// Start with database.go (Open, Database). transport.go lets a client.Client send its requests here
// within the process. reads.go has the reads that are one statement, and says how to add one; the other
// files have reads in several steps. A statement on DIDs, contents, replicas or rules returns a bounded
// number of rows, so that it is short and a standby server hardly ever cancels it. Declarations of bad
// replicas are counted in one statement, and read in one for each RSE. Statements that fail for reasons
// that pass are repeated.
package ruciodb
