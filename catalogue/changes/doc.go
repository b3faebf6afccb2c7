// Package changes implements the change feed: the events that commands emit, their encoding, and the scans that
// read them back.
//
// It changes nothing else in the catalogue. The state machine stores and trims the records that this package encodes.
//
// Every event has its own revision. Revisions ascend in the order of the feed, without gaps inside a command.
// One record contains all events of one command, under the revision of the last one. A canonical record has
// exactly one encoding (Record.Encode).
//
// Start with tx.go, the interface that every command writes through, and change.go for the events.
package changes
