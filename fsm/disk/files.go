package disk

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// LockFile is the name of a folder's lock file. Pebble uses the same name.
const LockFile = "LOCK"

// WriteFile creates a file with the given content and syncs it. It does not sync the folder.
func WriteFile(fs vfs.FS, path string, content []byte) error {
	file, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// ReadFile returns the first limit bytes of a file.
func ReadFile(fs vfs.FS, path string, limit int64) (string, error) {
	file, err := fs.Open(path)
	if err != nil {
		return "", err
	}
	b, err := io.ReadAll(io.LimitReader(file, limit))
	return string(b), errors.Join(err, file.Close())
}

// SyncDir makes the entries of a folder durable.
func SyncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
