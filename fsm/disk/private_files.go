package disk

import (
	"errors"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// The modes of the folders and files of a node's state. The state holds password hashes and the seeds of signing
// keys, so only the user that runs the node may read it.
const (
	FolderMode  = 0o700
	privateFile = 0o600
)

// privateFS creates files and folders that only the owner can access, under any umask. Pebble's defaults let others read.
type privateFS struct{ vfs.FS }

// Private returns a file system whose new files and folders only their owner can access.
func Private(fs vfs.FS) vfs.FS { return privateFS{fs} }

func (f privateFS) Unwrap() vfs.FS { return f.FS }

func (f privateFS) MkdirAll(dir string, _ os.FileMode) error {
	return f.FS.MkdirAll(dir, FolderMode)
}

func (f privateFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return restrictToOwner(f.FS.Create(name, category))
}

func (f privateFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return restrictToOwner(f.FS.OpenReadWrite(name, category, o...))
}

func (f privateFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return restrictToOwner(f.FS.ReuseForWrite(oldname, newname, category))
}

func (f privateFS) Lock(name string) (io.Closer, error) {
	lock, err := f.FS.Lock(name)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(name, privateFile); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// restrictToOwner sets the mode of an opened file to privateFile. It passes err through.
func restrictToOwner(file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	if on, ok := file.(interface{ Chmod(mode os.FileMode) error }); ok {
		if err := on.Chmod(privateFile); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return file, nil
}
