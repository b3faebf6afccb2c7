package diskspace

import "golang.org/x/sys/unix"

// Unit returns what the blocks of a file system are counted in: its fragments, as statvfs(3) says. On some
// network file systems a block is larger.
func Unit(s *unix.Statfs_t) uint64 {
	if s.Frsize == 0 { // some FUSE file systems do not say
		return uint64(s.Bsize)
	}
	return uint64(s.Frsize)
}
