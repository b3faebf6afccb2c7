package storage

import (
	"io/fs"
	"os"
	"path"
	"strings"
)

// folderMode is the mode with which Dapple makes the folders of a storage. As with mkdir, the umask reduces it.
const folderMode fs.FileMode = 0o777

// AllowedRights returns the permission bits that a copy of a file may have. It lacks those of the group or of others
// if a folder above a local file, up to that of its RSE, is closed to them.
func AllowedRights(file Replica) fs.FileMode {
	allowed := fs.ModePerm
	r, local := file.(*folderReplica)
	if !local {
		return allowed
	}
	// A mover's folder can be far above the RSE's, which is recognised by its trash.
	for name := path.Dir(r.name); ; name = path.Dir(name) {
		folder := r.folder.path + "/" + name
		_, err := os.Lstat(folder + "/" + TrashFolder)
		isTop := err == nil
		if isTop || name != "." {
			allowed &= rightsThrough(folder)
		}
		if isTop || name == "." {
			return allowed
		}
	}
}

// rightsThrough returns all permission bits of the classes of users that may enter a folder.
func rightsThrough(folder string) fs.FileMode {
	rights := fs.FileMode(0o700)
	if info, err := os.Stat(folder); err == nil {
		for _, class := range []fs.FileMode{0o070, 0o007} {
			if info.Mode()&class&0o111 != 0 {
				rights |= class
			}
		}
	}
	return rights
}

// makeFolders makes the folders of a file. Those of a trash entry get at most the allowed rights, which protects the
// file even if the mover may not change its mode.
func (r *folderReplica) makeFolders(allowed fs.FileMode) error {
	folder := path.Dir(r.name)
	if allowed == fs.ModePerm || !isEntryFolder(folder) {
		return r.root.MkdirAll(folder, folderMode)
	}
	top, _, _ := strings.Cut("./"+folder, "/"+TrashFolder+"/")
	if err := r.root.MkdirAll(path.Join(top, TrashFolder), folderMode); err != nil {
		return err
	}
	return r.root.MkdirAll(folder, folderMode&allowed)
}
