package storagecheck

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// folders lists the root folders of an RSE, as its protocols or a listing name them.
type folders []string

// newFolders cleans the folder names, and sorts them longest first, so that a nested folder matches
// before its parent.
func newFolders(names []string) folders {
	all := make(folders, 0, len(names))
	for _, name := range names {
		all = append(all, strings.TrimSuffix(path.Clean("/"+name), "/")+"/")
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) })
	return slices.Compact(all)
}

// relativePath returns the path of a file from a storage listing, relative to the RSE root folder that contains it.
// relative is that path normalized for comparison, and own is the same path as the listing spells it. found is
// false if no root folder contains the file.
func (f folders) relativePath(file string) (relative, own string, found bool) {
	if !strings.HasPrefix(file, "/") {
		return cleanPath(file), strings.TrimPrefix(file, "./"), true
	}
	clean := "/" + cleanPath(file)
	for _, folder := range f {
		relative, found := strings.CutPrefix(clean, folder)
		if !found {
			continue
		}
		// Reduce the leading slashes to one, because XRootD lists paths that begin with two.
		own, found := strings.CutPrefix("/"+strings.TrimLeft(file, "/"), folder)
		if !found || cleanPath(own) != relative {
			own = relative
		}
		return relative, own, true
	}
	return "", "", false
}

// cleanPath normalizes a path for comparison. For example, a DID name such as /store/a gives a path
// with two slashes, which file systems list with one.
func cleanPath(name string) string { return strings.TrimPrefix(path.Clean("/"+name), "/") }
