//go:build !linux && !darwin

package addcmd

import (
	"io/fs"
	"time"
)

// changeTime returns the modification time, because package os reports no change time on Windows.
func changeTime(info fs.FileInfo) time.Time { return info.ModTime() }
