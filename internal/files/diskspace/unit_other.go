//go:build !linux

package diskspace

import "golang.org/x/sys/unix"

// Unit returns what the blocks of a file system are counted in.
func Unit(s *unix.Statfs_t) uint64 { return uint64(s.Bsize) }
