//go:build !unix

package openfiles

// Limit returns a very large number: this system has no limit on open files.
func Limit() int { return unlimited }
