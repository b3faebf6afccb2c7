// Package importer fills a catalogue from lists of files: tables, JSON, and Rucio's replica dumps. An entry
// of a list is one file with its replicas and datasets (docs/reference/formats.md).
//
// It uses only the API, through package client, so it works against Rucio too. It never reads or
// writes a data folder.
//
// Start with run.go, which reads the lists and collects their files in windows. form.go finds out how a
// list is written; table.go, sheets.go, objects.go and line.go read the forms, stored.go reads listings
// of a storage, and settle.go checks each file against its scope and RSEs. window.go imports one window:
// register.go adds the replicas, metadata.go sets metadata, attach.go puts the files into their datasets.
// In a dry run, rehearsal.go takes their place. checkpoint.go keeps how far the import has come.
//
// Memory does not grow with the input. Refused items are reported and counted, and the import goes
// on. Importing the same lines again is harmless.
package importer
