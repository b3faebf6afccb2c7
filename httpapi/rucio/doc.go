// Package rucio reads and writes Rucio's wire format: JSON bodies, lines of long lists, metalinks, times, and
// the Python literals of search filters.
//
// Start with fields.go for request bodies and replica_line.go for responses. Bodies with thousands of items are
// read by a scanner without reflection (json_scanner.go, replica_body.go, child_scanner.go). Unusual input is
// parsed again with encoding/json, which produces the error messages. Functions that append to a buffer
// allocate nothing else, because lists have millions of lines.
//
// The package imports neither net/http, nor gin, nor any other package of the API. Errors are *command.Error
// with a code. Invalid UTF-8 is refused and never repaired, because a repaired name is another name.
package rucio
