//go:build unix

package storage

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/internal/diskspace"
)

// diskSpace returns the used and free space of the file system that holds a folder.
func diskSpace(folder *os.File) (Space, error) {
	var s unix.Statfs_t
	if err := unix.Fstatfs(int(folder.Fd()), &s); err != nil {
		return Space{}, err
	}
	unit := diskspace.Unit(&s)
	return Space{Used: (s.Blocks - s.Bfree) * unit, Free: s.Bavail * unit}, nil
}
