// Package jsondiff compares JSON responses. It ignores the order of lists, because few lists of the API
// have a defined order.
package jsondiff
