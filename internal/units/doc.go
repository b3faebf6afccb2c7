// Package units parses sizes, durations and times as people and their programs write them. Flags,
// variables, the configuration file, the console's forms and imports all use it.
//
// It refuses ambiguous text. An error quotes the text and says how to write it, and the caller adds the
// name of the field.
package units

// maxLength bounds a text in bytes, because parsing uses arbitrary-precision arithmetic.
const maxLength = 1000
