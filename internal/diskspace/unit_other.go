//go:build !linux

package diskspace

import "golang.org/x/sys/unix"

// Unit returns the size in bytes of the unit in which a file system counts its blocks.
func Unit(s *unix.Statfs_t) uint64 { return uint64(s.Bsize) }
