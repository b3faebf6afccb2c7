// Package segment reads and writes segments: files with consecutive entries of the log. A backup and the
// segments after it restore the state as of any of their entries.
//
// It treats entries as opaque bytes: package fsm applies them. format.go describes, writes and reads the file.
// name.go defines the file names, and finds the segments that follow each other without a gap.
package segment
