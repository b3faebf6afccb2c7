// Package query implements the catalogue's read queries: lists of replicas with their PFNs, of DIDs, dataset
// replicas and bad replicas, and searches by metadata.
//
// It defines the order of each list, and chooses protocols and PFNs. It never writes. A query reads one
// consistent view, and streams its result. The same query on the same view gives the same rows in the same
// order on every node. A DID that is named twice is listed once.
//
// Every list is an iterator. An error is its last pair, and comes without a row. A loop may break, and each new
// loop runs the query from the start.
//
// A FolderQuery takes its candidates from the cheapest source (folder_source.go), and checks each with one matcher
// (file_filter.go). All sources yield DID keys in order, so a page's cursor stays valid when an index appears.
//
// Start with replica_list.go.
package query
