package storage

import (
	"errors"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// renameExclusive renames a file in one step unless the new name is in use. The error is
// errors.ErrUnsupported if the file system cannot do that.
func renameExclusive(root *os.Root, from, to string) error {
	source, err := openFolder(root, path.Dir(from))
	if err != nil {
		return err
	}
	defer source.Close()
	target := source
	if path.Dir(to) != path.Dir(from) {
		if target, err = openFolder(root, path.Dir(to)); err != nil {
			return err
		}
		defer target.Close()
	}
	return renameBetween(source, target, from, to)
}

// renameBetween atomically renames the file from, in the open folder source, to the name to in the open folder
// target. It fails if the new name is in use.
func renameBetween(source, target *os.File, from, to string) error {
	for {
		err := useDescriptor(source, func(old int) error {
			return useDescriptor(target, func(now int) error {
				return unix.Renameat2(old, path.Base(from), now, path.Base(to), unix.RENAME_NOREPLACE)
			})
		})
		switch {
		case err == nil:
			return nil
		case errors.Is(err, unix.EINVAL):
			return errors.ErrUnsupported
		case !errors.Is(err, unix.EINTR):
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
		}
	}
}
