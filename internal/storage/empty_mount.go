package storage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"
)

// LooksEmpty reports whether a storage looks like a mount point whose disk is not mounted. root is the PFN of its
// top folder, with a trailing slash. expected, if set, is the path below root of a file that should exist, and the
// storage looks empty if the first folder of that path is missing. On a remote server, only that folder is
// checked. LooksEmpty returns false if the storage does not support the check or refuses it.
func (r *Replicas) LooksEmpty(ctx context.Context, root, expected string) (bool, error) {
	top, _, below := strings.Cut(strings.TrimLeft(expected, "/"), "/")
	if !below {
		top = ""
	}
	file, _ := r.Find([]string{root + path.Join(top, "any")})
	switch file := file.(type) {
	case *folderReplica:
		if folder := path.Dir(file.name); top != "" && folder != "." {
			_, err := file.root.Stat(folder)
			return errors.Is(err, fs.ErrNotExist), ignoreMissing(err)
		}
		return isEmpty(file.root, path.Dir(file.name)), nil
	case *webReplica:
		if expected == "" {
			return false, nil
		}
		there, err := file.exists(ctx, parentOf(file.url))
		if IsRefused(err) { // a server may refuse to show a folder that exists
			return false, nil
		}
		return !there && err == nil, err
	}
	return false, nil
}

// isEmpty reports whether a folder is missing or has no entries.
func isEmpty(root fencedRoot, name string) bool {
	folder, err := root.Open(name)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer folder.Close()
	_, err = folder.Readdirnames(1)
	return errors.Is(err, io.EOF)
}
