// Package jsondiff compares answers in JSON. The order of lists does not count, because few lists of the API
// have one.
package jsondiff
