// Package durable replaces files atomically. A power cut leaves either the complete old or the
// complete new content, and the new content once the call has returned.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// syncFile flushes a file to disk. It is a variable so that tests can replace it.
var syncFile = (*os.File).Sync

// WriteFile replaces the file at path with one that has the content and mode 0600.
func WriteFile(path string, content []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	if _, err := f.Write(content); err != nil {
		return errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return Replace(f, path)
}

// Replace syncs and closes f, renames it to path in the same folder, and syncs that folder. If it
// fails before the rename, it removes f, and the file at path is unchanged.
func Replace(f *os.File, path string) error {
	err := Close(f)
	if err == nil {
		err = Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // ignore the error: if only the folder's sync failed, f was already renamed
	}
	return err
}

// Close syncs and closes a file.
func Close(f *os.File) error { return errors.Join(syncFile(f), f.Close()) }

// Rename renames a synced file within its folder, and syncs the folder.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncFolder(filepath.Dir(to))
}

// SyncFolder makes the names in a folder durable. It does nothing where that is impossible: on
// Windows, on some network file systems, and in a folder that the user may write but not read.
func SyncFolder(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	f, err := os.Open(dir)
	if err == nil {
		err = Close(f)
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}
