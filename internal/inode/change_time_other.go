//go:build !linux && !darwin

package inode

import (
	"io/fs"
	"time"
)

// ChangeTime returns the modification time, because package os reports no change time on Windows.
func ChangeTime(info fs.FileInfo) time.Time { return info.ModTime() }
