package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"regexp"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// othersBits are the permissions of all users but the owner.
const othersBits = 0o077

// secureFolder removes other users' permissions from the data folder and the node's own entries, which include
// signing seeds and password hashes, and warns if there were any. It returns halt.ErrPermission if the process may
// not change the permissions.
func secureFolder(folder *pinned.Folder, logger *slog.Logger) error {
	dir := folder.Path()
	narrowed, err := pinned.Get(folder, func() (int, error) { return narrowFolder(dir) })
	if err != nil {
		return halt.Classify(fmt.Errorf("data folder: %w", err))
	}
	if narrowed > 0 {
		logger.Warn("other users of the host had access to the data folder; its permissions are narrowed to its owner", "folder", dir, "entries", narrowed)
	}
	return nil
}

func narrowFolder(dir string) (narrowed int, err error) {
	err = walkOwnEntries(dir, func(root *os.Root, name string, info os.FileInfo) error {
		if info.Mode().Perm()&othersBits == 0 {
			return nil
		}
		narrowed++
		return root.Chmod(name, info.Mode().Perm()&^othersBits)
	})
	return narrowed, err
}

// ownEntry matches the names that a node creates in its data folder, including those of unfinished files.
var ownEntry = regexp.MustCompile(`^(state|reserve|last-backup|raft\.(db|journal)|(node|memory|clock)\.json)(\.new|\.\d+)?$`)

// walkOwnEntries calls visit for the data folder itself, and for the node's own files and folders in it.
// name is relative to root, the data folder.
func walkOwnEntries(dir string, visit func(root *os.Root, name string, info os.FileInfo) error) (err error) {
	root, err := os.OpenRoot(dir) // follows no link that leads out of the folder
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()

	return fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return unlessGone(err)
		}

		top, _, _ := strings.Cut(name, "/")
		isOwn := name == "." || ownEntry.MatchString(top)
		if !isOwn && entry.IsDir() {
			return fs.SkipDir
		}
		isFileOrFolder := entry.IsDir() || entry.Type().IsRegular()
		if !isOwn || !isFileOrFolder {
			return nil
		}

		info, err := entry.Info()
		if err != nil {
			return unlessGone(err)
		}
		return unlessGone(visit(root, name, info))
	})
}

// unlessGone returns nil if err says that a file does not exist, and otherwise err. Another process may be using
// the folder and removing files; the node detects that process later.
func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
