// Package traces receives the reports of clients about their uploads and downloads.
//
// Traces need no token, so their number is bounded, and nothing in them is believed: they only move
// the time at which data was last read. A client never waits for them. Traces that cannot be kept are
// dropped and counted.
//
// Start with traces.go: a request adds to the batch in inbox.go, and delivery.go passes the batch
// on every few seconds.
package traces
