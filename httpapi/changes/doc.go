// Package changes serves the change feed, GET /changes, whose events package catalogue/changes stores.
//
// Start with changes.go, which has the handler. change_reader_limits.go admits the readers, and change_event_cache.go
// lets many readers share the newest events.
package changes
