// Package metaindex finds DIDs by their GUID, and by the values of the metadata keys in Setting, since feature level 10.
//
// The index holds digests of values, so a reader must check each DID that it finds, by its record or by the Facts in its entry.
// Package did turns each value into a Term, the key for a lookup. "The metadata index" in fsm/DESIGN.md has the design.
//
// Start with term.go.
package metaindex
