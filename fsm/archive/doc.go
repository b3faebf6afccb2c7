// Package archive encodes a folder of files as one stream with checksums. Nodes use it to send snapshots.
//
// It does not know what the files hold. format.go describes the stream, pack.go encodes a folder, and
// unpack.go decodes a stream into a folder.
//
// An Unpacker treats its input as untrusted: it bounds and validates names and sizes before it uses
// them, and verifies all checksums.
package archive
