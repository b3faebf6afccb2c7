// Package dumps serves dumps of the catalogue. Each dump is one long list from one view, so all its lines are
// from the same log index.
//
// Package dump defines the format of replica dumps. File dumps have the format that package importer reads
// (docs/reference/formats.md).
package dumps
