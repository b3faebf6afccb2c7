package storage

import (
	"errors"
	"os"
	"runtime"
	"syscall"
)

// Sync writes a local file and its name to the disk. It does nothing for a file on a server, or on a file system that
// cannot sync.
func Sync(file Replica) error {
	r, local := file.(*folderReplica)
	if !local || runtime.GOOS == "windows" { // Windows syncs only files that are open for writing
		return nil
	}
	opened, err := r.root.OpenFile(r.name, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = opened.Close() }() // the file is only read
	r.syncFolder()
	if err := opened.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, syscall.EROFS) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}
