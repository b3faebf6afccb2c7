// Package kv defines how the catalogue is stored: the tables and their keys, the encoding of
// records, and the views through which everything reads and writes. It also owns the system records
// (schema version, feature level, clock, settings) and the cache of reference data.
//
// It never decides anything about accounts, RSEs or DIDs, and it opens no files: package fsm
// provides the store behind a View.
//
// Keys and records are the same on every node, byte for byte. Table bytes and format numbers never
// change, every value has exactly one encoding, and old formats stay readable.
//
// Start with view.go, then read table_layout.go for the list of all tables.
package kv
