package storage

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"strings"
)

// RemoveTrashFolders removes the folders of a file that has left the trash, as far as they are empty. Each entry of
// the trash has folders of its own. A folder that cannot be removed stays. On a server, call it only after taking the
// file out yourself: a 404 may come from a cache, and the deletion of a folder is recursive.
func RemoveTrashFolders(ctx context.Context, file Replica) {
	switch file := file.(type) {
	case *folderReplica:
		for name := path.Dir(file.name); isEntryFolder(name); name = path.Dir(name) {
			if ignoreMissing(file.root.Remove(name)) != nil {
				return
			}
		}
	case *webReplica:
		for u := parentOf(file.url); isEntryFolder(u.Path); u = parentOf(u) {
			if !file.isEmptyAbove(ctx, u) || drainResponse(file.sendWithoutBody(ctx, http.MethodDelete, u, nil)) != nil {
				return
			}
		}
	}
}

// isEmptyAbove reports whether a WebDAV collection (folder) is empty after the trashed file r was removed from
// below it. Only then is a DELETE safe, because it is recursive. If the server cannot list collections, the folder
// counts as empty, because it was made for this file alone. The exception is a file whose path needs URL escaping:
// some servers do not decode the target of a MOVE, so the file may still be there under another name.
func (r *webReplica) isEmptyAbove(ctx context.Context, collection *url.URL) bool {
	found, err := r.getProperties(ctx, collection, "1")
	if hasWebStatus(err, http.StatusMethodNotAllowed, http.StatusNotImplemented) {
		return r.isRenamable()
	}
	return err == nil && len(found) <= 1
}

// isEntryFolder reports whether a folder belongs to a single trashed file: its top folder in the trash is named
// TIME-ID. Files that release 0.3.0 trashed share folders with two-digit names instead.
func isEntryFolder(name string) bool {
	_, below, found := strings.Cut("/"+name, "/"+TrashFolder+"/")
	first, _, _ := strings.Cut(below, "/")
	return found && strings.Contains(first, "Z-")
}
