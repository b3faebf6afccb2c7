package storage

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// Access holds the settings for connecting to storage.
type Access struct {
	Web WebAccess
	S3  S3
}

// Tree is a folder in which an RSE keeps its files.
type Tree struct {
	List   Listing
	Exists Exists
	// Size returns the size of a file, by its path below the folder.
	Size func(ctx context.Context, path string) (int64, error)
}

// File is a file in a listing.
type File struct {
	// Path is the file's path relative to the RSE's folder or, if it begins with a slash, its absolute path on the
	// storage.
	Path string
	// Modified is the time at which the file was written, or the zero time if it is unknown.
	Modified time.Time
	// Alias means that the listing also has the file under another path, because of a symbolic link. An alias must never
	// be reported as an orphan: deleting it would delete the file.
	Alias bool
}

// Listing lists all files in an RSE's folder on a storage. It calls visit for one file at a time. If it cannot list
// all of them, it returns an error, because a comparison with the catalogue would report the omitted files as lost.
type Listing func(ctx context.Context, visit func(File) error) error

// Exists asks for a file by its path below the folder of the RSE, or for that folder by "". It returns false
// only if the storage says so itself. Without a clear answer, it returns an error.
type Exists func(ctx context.Context, path string) (bool, error)

// OpenTree returns the files below a URL: file:///PATH, https:// or davs:// of a WebDAV server, or
// s3://BUCKET/PREFIX.
func OpenTree(location string, access Access) (*Tree, error) {
	u, err := url.Parse(location)
	if err != nil {
		return nil, err
	}
	switch u.Scheme {
	case "file":
		// Refuse a URL such as file://disk. It has the host "disk" and an empty path, which would list the current
		// folder.
		if u.Path == "" || (u.Host != "" && !strings.EqualFold(u.Host, "localhost")) {
			return nil, fmt.Errorf("%s is not file:///PATH: the path begins with a slash", location)
		}
		return folderTree(u.Path), nil
	case "http", "https", "dav", "davs":
		return newWeb(access.Web).openTree(u), nil
	case "s3":
		b, err := access.S3.withTransportOf(access.Web.HTTP).openBucket(u.Host, strings.Trim(u.Path, "/"))
		if err != nil {
			return nil, err
		}
		return &Tree{List: b.listFiles, Exists: b.exists, Size: b.sizeOf}, nil
	}
	return nil, fmt.Errorf("%s begins with none of file://, https://, davs:// and s3://", location)
}
