package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"

	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// othersBits are the permissions of all users but the owner.
const othersBits = 0o077

// secureFolder creates the data folder if it is missing. It removes other users' permissions from the folder
// and its content, which includes signing seeds and password hashes, and warns if there were any. It returns
// halt.ErrPermission if the process may not change the permissions.
func secureFolder(dir string, logger *slog.Logger) error {
	narrowed, err := narrowFolder(dir)
	if err != nil {
		return halt.Classify(fmt.Errorf("data folder: %w", err))
	}
	if narrowed > 0 {
		logger.Warn("other users of the host had access to the data folder; its permissions are narrowed to its owner", "folder", dir, "entries", narrowed)
	}
	return nil
}

func narrowFolder(dir string) (narrowed int, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	root, err := os.OpenRoot(dir) // follows no link that leads out of the folder
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	err = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return unlessGone(err)
		}
		if entry.IsDir() && entry.Name() == "lost+found" {
			return fs.SkipDir // the file system creates lost+found, and root owns it
		}
		info, err := entry.Info()
		if err != nil {
			return unlessGone(err)
		}
		if !entry.IsDir() && !info.Mode().IsRegular() || info.Mode().Perm()&othersBits == 0 {
			return nil
		}
		narrowed++
		return unlessGone(root.Chmod(path, info.Mode().Perm()&^othersBits))
	})
	return narrowed, err
}

// unlessGone returns nil if err says that a file does not exist, and otherwise err. Another process may be using
// the folder and removing files; the node detects that process later.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
