//go:build unix

package openfiles

import "syscall"

// Limit returns the process's limit on open files. Go raises it to the hard limit at the start.
func Limit() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return unlimited
	}
	return int(min(limit.Cur, unlimited))
}
