// Package dump reads and writes dumps: lines of replicas in the format of Rucio's consistency
// checks, and files whose extension selects their compression.
//
// It is shared by the API, which writes dumps, and by the commands that save and read them. It
// depends on neither the catalogue nor the network.
//
// replica.go defines the line of a replica. file.go writes files, parquet.go converts a dump to
// Parquet, and split.go writes one file per RSE. text.go decompresses and decodes input.
package dump
