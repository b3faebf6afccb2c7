package inode

import (
	"io/fs"
	"syscall"
	"time"
)

// ChangeTime returns the time of the last change of a file's inode, which a writer cannot set.
func ChangeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())
}
