// Package units reads sizes, durations and times as people and their programs write them. Flags,
// variables, the configuration file, the console's forms and imports all use it.
//
// A text that has two readings is refused. An error quotes the text and says how to write it; the
// caller adds the name of the field.
package units

// maxLength bounds a text in bytes, because the arithmetic has no fixed precision.
const maxLength = 1000
