// Package trash has the records of the files that movers keep in the trash of an RSE, and lists them.
//
// An entry exists before its file is moved, and names the file's path in the trash. So a mover that
// crashes leaves no unknown file. The commands are in catalogue/storage/job. Like the catalogue, this package uses
// no clock and no random numbers.
//
// Start with entry.go.
package trash
