package storagecheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// inTrash reports whether a path is a trash folder, of this or another RSE, or is below one.
func inTrash(path string) bool {
	return strings.Contains(path, storage.TrashFolder) && slices.Contains(strings.Split(path, "/"), storage.TrashFolder)
}

// darkPath is a path in a storage listing that no replica in the catalogue has. Some listings name folders as if
// they were files, so it is reported as an uncatalogued (dark) file only if no other listed path is below it.
type darkPath struct {
	path     string
	stored   []string
	isFolder bool
}

// darkPaths holds back dark paths (listed, but unknown to the catalogue) until the comparison has passed all paths
// that could be below them.
type darkPaths struct {
	// waiting holds, in ascending order, the storage paths that the catalogue does not know and that have not been
	// reported yet, because they may be folders.
	waiting []*darkPath
	// open holds the undecided paths that may still turn out to be folders, if the storage listing has a later
	// path below them. Each is a prefix of the next.
	open []*darkPath
}

func (d *darkPaths) add(e *entry) {
	one := &darkPath{path: e.path, stored: e.stored}
	d.waiting, d.open = append(d.waiting, one), append(d.open, one)
}

// flushDarkBefore decides about the held-back paths that sort before path, or about all if path is "". These paths
// are in the storage but unknown to the catalogue. It drops those that are folders, and reports the rest as dark
// files.
func (c *check) flushDarkBefore(path string) error {
	d := &c.dark
	for len(d.open) > 0 {
		last := d.open[len(d.open)-1]
		rest, found := strings.CutPrefix(path, last.path)
		// The path last may still turn out to be a folder, so do not decide yet: path sorts between last and the
		// paths below last, as a.txt sorts between a and a/b.
		if found && rest != "" && rest[0] < '/' {
			break
		}
		last.isFolder = found && strings.HasPrefix(rest, "/")
		d.open = d.open[:len(d.open)-1]
	}
	for len(d.waiting) > 0 && (len(d.open) == 0 || d.waiting[0] != d.open[0]) {
		first := d.waiting[0]
		d.waiting = d.waiting[1:]
		if first.isFolder {
			c.summary.Listed -= int64(len(first.stored))
			continue
		}

		c.countCompared(&entry{path: first.path, stored: first.stored}, depthName)
		for _, own := range first.stored {
			c.summary.Dark++
			if _, err := fmt.Fprintln(c.Dark, pathLine(own)); err != nil {
				return err
			}
		}
	}
	return nil
}
