package changes

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Tx gives a command read and write access to the catalogue and the change feed. A command first checks, only
// reading, and then writes. Once it has written anything, it must not return a refusal.
type Tx interface {
	kv.Writer
	// Note adds an event to the change feed and returns its revision, which is also the version of the
	// record that the event is about. It counts as a write.
	Note(at kv.Stamp, c Change) (revision uint64)
	// NoteKey equals Note with a KeyChange. It is faster, which matters because each metadata key of a file is an event.
	NoteKey(at kv.Stamp, ref kv.Ref, key, value string) (revision uint64)
	// Followed returns the events that replication rules must react to, such as the attachment of a DID to a
	// collection. It returns those that the running command has emitted since Followed was last called.
	Followed() []Followed
	// Made returns the collections that the running command has created since Made was last called.
	Made() []kv.Ref
	// Edits returns the changes to the metadata of existing collections that the running command has made since
	// Edits was last called.
	Edits() []Edit
}
