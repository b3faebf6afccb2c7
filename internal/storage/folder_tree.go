package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/inode"
)

// folderListing lists a folder of this host. It follows symbolic links, because storage is often spread
// over several disks that way.
type folderListing struct {
	// root is the top folder of the listing. Like all folder paths in this type, it has its symbolic links
	// resolved.
	root  string
	visit func(File) error
	// following holds the targets of the symbolic links that the listing has followed to reach the current folder.
	// It does not enter one of them again, which would be an endless loop.
	following []string
	// outside maps each folder outside the root that the listing has entered to the symbolic link that led there.
	outside map[string]string
}

func folderTree(root string) *Tree {
	exists := func(_ context.Context, name string) (bool, error) {
		name = filepath.Join(root, name)
		_, err := os.Stat(name)
		if errors.Is(err, fs.ErrNotExist) {
			return false, checkLinks(name, os.Stat, os.Lstat)
		}
		return err == nil, err
	}
	size := func(_ context.Context, name string) (int64, error) {
		info, err := os.Stat(filepath.Join(root, name))
		if err != nil {
			return 0, err
		}
		return info.Size(), nil
	}
	return &Tree{List: listFolder(root), Exists: exists, Size: size}
}

// checkLinks is called for a file that was not found. It returns an error if the file's path leads through a
// broken symbolic link, because the file may then still exist on a disk that is not mounted.
func checkLinks(name string, stat, lstat func(string) (fs.FileInfo, error)) error {
	for ; name != "."; name = filepath.Dir(name) {
		_, err := lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			_, err = stat(name)
		}
		if err != nil {
			return fmt.Errorf("cannot follow the symbolic link %s: %w", name, err)
		}
		break
	}
	return nil
}

// listFolder lists the files below a folder. A folder that cannot be read is an error.
func listFolder(name string) Listing {
	return func(ctx context.Context, visit func(File) error) error {
		root, err := filepath.EvalSymlinks(name)
		if err != nil {
			return err
		}
		l := &folderListing{root: root, visit: visit, outside: map[string]string{}}
		if err := l.visitFolder(ctx, root, File{}); err != nil {
			return err
		}
		return l.checkOutside()
	}
}

// visitFolder lists the folder name recursively. as.Path is the path under which the listing reports that folder.
func (l *folderListing) visitFolder(ctx context.Context, name string, as File) error {
	entries, err := os.ReadDir(name)
	if errors.Is(err, fs.ErrNotExist) && name != l.root { // deleted since its parent was read
		return nil
	}
	// Skip the lost+found folder of a file system, which normally only root can read.
	if errors.Is(err, fs.ErrPermission) && name != l.root && filepath.Base(name) == "lost+found" {
		return nil
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := ctx.Err(); err != nil {
			return err
		}
		file, below := filepath.Join(name, entry.Name()), File{Path: path.Join(as.Path, entry.Name()), Alias: as.Alias}
		switch {
		case entry.IsDir():
			err = l.visitFolder(ctx, file, below)
		case entry.Type()&fs.ModeSymlink != 0:
			err = l.visitLink(ctx, file, below)
		default:
			err = l.visitFile(entry, below)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *folderListing) visitFile(entry fs.DirEntry, as File) error {
	info, err := entry.Info()
	if errors.Is(err, fs.ErrNotExist) { // deleted since its folder was read
		return nil
	}
	if err != nil {
		return err
	}

	as.Modified = info.ModTime()
	if isPart(entry.Name()) { // a running copy may already have the modification time of its source
		as.Modified = inode.ChangeTime(info)
	}
	return l.visit(as)
}

// visitLink lists the file or the folder that a symbolic link points to. A broken link is an error:
// otherwise, all files of a disk that is not mounted would look lost.
func (l *folderListing) visitLink(ctx context.Context, name string, as File) error {
	info, err := os.Stat(name)
	if err != nil {
		if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) { // deleted since its folder was read
			return nil
		}
		return fmt.Errorf("cannot follow the symbolic link %s: %w; mount its target, or remove the link if that is gone for good", name, err)
	}
	target, err := filepath.EvalSymlinks(name)
	if errors.Is(err, fs.ErrNotExist) && !info.IsDir() { // deleted just now
		return nil
	}
	if err != nil {
		return err
	}

	as.Alias = as.Alias || foldersOverlap(target, l.root) || slices.ContainsFunc(l.following, func(f string) bool { return foldersOverlap(target, f) })
	if !info.IsDir() {
		as.Modified = info.ModTime()
		return l.visit(as)
	}

	if slices.Contains(l.following, target) {
		return nil
	}
	if !as.Alias {
		if other, found := l.outside[target]; found {
			return errSameFiles(other, name)
		}
		l.outside[target] = name
	}
	l.following = append(l.following, target)
	defer func() { l.following = l.following[:len(l.following)-1] }()
	return l.visitFolder(ctx, target, as)
}

// checkOutside returns an error if two symbolic links lead to nested folders outside the root, whose files would be
// listed twice.
func (l *folderListing) checkOutside() error {
	for folder, link := range l.outside {
		for parent := filepath.Dir(folder); parent != folder; folder, parent = parent, filepath.Dir(parent) {
			if other, found := l.outside[parent]; found {
				return errSameFiles(other, link)
			}
		}
	}
	return nil
}

func errSameFiles(link, other string) error {
	return fmt.Errorf("the symbolic links %s and %s lead to the same files, which would look dark under one of them: remove a link", link, other)
}

// foldersOverlap reports whether one of two folders is the other or below it.
func foldersOverlap(a, b string) bool {
	a, b = strings.TrimSuffix(a, "/")+"/", strings.TrimSuffix(b, "/")+"/"
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}
