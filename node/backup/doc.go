// Package backup reads and writes backup files: the state of a catalogue at one log index, with a header that
// describes it and checksums at the end.
//
// It treats the state as opaque bytes: package fsm produces and installs them. format.go describes the file,
// writer.go writes it, and reader.go reads and verifies it. name.go defines the file names of backups.
//
// Package internal/storage implements the folders and buckets that hold backups.
package backup
