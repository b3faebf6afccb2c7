// Package importer fills a catalogue from lists of files: tables, JSON, and Rucio's replica dumps.
// An entry of a list is one file with its replicas and datasets (docs/reference/formats.md).
//
// It uses only the API, through package client, so it works against Rucio too. It never reads or
// writes a data folder.
//
// Start with import.go, which reads the lists and groups their files into windows. detect_format.go
// chooses a parser: table.go, sheets.go, line.go, replica_dump.go or storage_listing.go. They read
// through package listing, as the storage check does. item_check.go checks each file against its
// scope and RSEs, and url.go turns a URL into a path.
//
// window.go imports one window: evidence.go leaves out the checksums that may belong to other
// content, register.go adds the replicas, metadata.go sets metadata, and attach.go attaches the
// files to their datasets. A dry run uses dry_run_checks.go instead of the last three.
// checkpoint.go records the progress, so that an import can resume.
//
// Memory does not grow with the input. Refused items are reported and counted, and the import
// continues. Importing the same lines again is harmless.
package importer
