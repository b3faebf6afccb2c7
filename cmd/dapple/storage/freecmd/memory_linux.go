package freecmd

import "golang.org/x/sys/unix"

// isInMemory reports whether a file exists on a tmpfs or ramfs.
func isInMemory(path string) bool {
	var system unix.Statfs_t
	if err := unix.Statfs(path, &system); err != nil {
		return false
	}
	kind := uint32(system.Type)
	return kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC
}
