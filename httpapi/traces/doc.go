// Package traces receives the reports of clients about their uploads and downloads.
//
// Traces need no token, so their number is limited, and they are not trusted: they only update the time at which data was
// last read. A client never waits for them to be stored. Traces beyond the limits are dropped and counted.
//
// Start with traces.go. A request adds to the batch in inbox.go, and delivery.go flushes the batch every few seconds.
package traces
