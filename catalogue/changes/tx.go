package changes

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Tx gives a command read and write access to the catalogue and the change feed. A command first checks, only
// reading, and then writes. Once it has written anything, it must not return a refusal.
type Tx interface {
	kv.Writer
	// Note adds an event to the change feed and returns its revision, which is also the version of the
	// record that the event is about. It counts as a write.
	Note(at kv.Stamp, c Change) (revision uint64)
	// Followed returns the events that rules follow, of the running command, since the last call.
	Followed() []Followed
	// Made returns the collections that the running command has made, since the last call.
	Made() []kv.Ref
	// Edits returns what it has changed about the metadata of other collections, since the last call.
	Edits() []Edit
}
