// Package dumps serves dumps of the catalogue: each is one long list from one view, so that all of its
// lines hold at the same log index.
//
// Package dump has the format of replicas; that of files is what package importer reads
// (docs/reference/formats.md).
package dumps
