package locations

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// searchedEntries is the maximum number of files and folders that a search below one folder looks at.
const searchedEntries = 100_000

// checkNoOverlap refuses a folder that lies within the storage of an RSE or contains it. It detects the overlaps
// that path names do not show, because the storage was moved or is also mounted elsewhere. It skips storage that it
// finds at the RSE's registered path, because the caller already compares folder with those paths.
func checkNoOverlap(all []Place, owners map[string]client.MarkedStorage, folder string) error {
	ownerOf := func(at string) string {
		id, _ := marker.ReadFolder(at)
		if slices.ContainsFunc(all, func(p Place) bool { return p.Name == owners[id].RSE && p.RealFolder() == filepath.ToSlash(at) }) {
			return ""
		}
		return owners[id].RSE
	}
	other, err := filetree.Ask(folder, func() (other string, _ error) {
		for at := folder; other == "" && at != filepath.Dir(at); at = filepath.Dir(at) {
			other = ownerOf(at)
		}
		return cmp.Or(other, searchFolders(folder, func(at string, _ fs.DirEntry) string { return ownerOf(at) })), nil
	})
	own, missing := statFolder(folder)
	for i := 0; i < len(all) && other == "" && missing == nil; i++ {
		if p := &all[i]; p.Folder != "" && p.diskTimeout == nil && !Within(folder, p.RealFolder()) && !Within(p.RealFolder(), folder) {
			other, _ = filetree.Ask(p.Folder, func() (string, error) { return p.nameIfAbove(own), nil })
		}
	}
	if other == "" {
		// A timeout is no error, because searching a large tree can be as slow as a hung disk.
		if errors.Is(err, filetree.ErrNoAnswer) {
			return nil
		}
		return err
	}
	return refuseOverlap(folder, other)
}

// nameIfAbove returns the name of the RSE if folder is the RSE's folder or one of its subfolders,
// and otherwise "".
func (p *Place) nameIfAbove(folder fs.FileInfo) string {
	return searchFolders(p.RealFolder(), func(_ string, entry fs.DirEntry) string {
		if info, err := entry.Info(); err == nil && os.SameFile(info, folder) {
			return p.Name
		}
		return ""
	})
}

// searchFolders returns the first result of match for a folder and its subfolders that is not "".
func searchFolders(root string, match func(folder string, entry fs.DirEntry) string) (found string) {
	left := searchedEntries
	_ = filepath.WalkDir(root, func(at string, entry fs.DirEntry, err error) error { // it skips what it cannot read
		if left--; err == nil && entry.IsDir() {
			found = match(at, entry)
		}
		if found != "" || left == 0 {
			return fs.SkipAll
		}
		return nil
	})
	return found
}
