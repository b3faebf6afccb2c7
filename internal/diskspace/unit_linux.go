package diskspace

import "golang.org/x/sys/unix"

// Unit returns the size in bytes of the unit in which a file system counts its blocks: the fragment size,
// as statvfs(3) says. On some network file systems, Bsize is larger.
func Unit(s *unix.Statfs_t) uint64 {
	if s.Frsize == 0 { // some FUSE file systems report no fragment size, so use the block size
		return uint64(s.Bsize)
	}
	return uint64(s.Frsize)
}
