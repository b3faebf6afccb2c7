//go:build unix

package marker

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives a file the group and the owner of another, as far as the account may. Only root can change the owner.
func copyOwner(root *os.Root, name string, from fs.FileInfo) {
	if stat, ok := from.Sys().(*syscall.Stat_t); ok {
		_ = root.Lchown(name, -1, int(stat.Gid))
		_ = root.Lchown(name, int(stat.Uid), -1)
	}
}
