package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Place keeps backups. It is a folder, or the objects of a bucket that begin with a prefix. A backup appears
// under its name when it is complete, and not before.
type Place interface {
	// Put stores the output of the function write under a name. After an error, an existing file of that name is
	// unchanged.
	Put(ctx context.Context, name string, write func(w io.Writer) error) error
	// Open reads a file. The caller closes it. The error is fs.ErrNotExist if there is none.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the names of all files.
	List(ctx context.Context) ([]string, error)
	// Delete removes a file.
	Delete(ctx context.Context, name string) error
	// Locate returns the full path or s3:// URL of a file, in the form that Split parses.
	Locate(name string) string
}

// scheme is the prefix of a location in a bucket.
const scheme = "s3://"

// suffix marks a location in a bucket as a backup file. A location without it is a key prefix.
const suffix = ".backup"

// Open returns the backup store at a location: a folder, or s3://BUCKET/PREFIX. It does not connect yet.
func Open(location string, s3 S3) (Place, error) {
	rest, remote := strings.CutPrefix(location, scheme)
	if !remote {
		return backupFolder(location), nil
	}
	name, prefix, _ := strings.Cut(rest, "/")
	bucket, err := s3.openBucket(name, strings.Trim(prefix, "/"))
	if err != nil {
		return nil, err
	}
	return bucket, nil
}

// CheckFolder returns an error if a backup location is a local folder that does not exist, so that storing a backup
// there would fail. It accepts an s3:// location without checking it.
func CheckFolder(location string) error {
	if strings.HasPrefix(location, scheme) {
		return nil
	}
	folder := filepath.Clean(location)
	switch info, err := os.Stat(folder); {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the folder %s does not exist: mount its share if it is on one, or name an existing folder", folder)
	case err == nil && !info.IsDir():
		return fmt.Errorf("%s is not a folder", folder)
	}
	return nil
}

// Split splits a location into the folder or bucket prefix that holds backups (place) and a file name. The name is
// empty if the location ends with a slash, is an existing folder, or is a prefix in a bucket.
func Split(location string) (place, name string) {
	if strings.HasPrefix(location, scheme) {
		if i := strings.LastIndexByte(location, '/'); i > len(scheme) && strings.HasSuffix(location, suffix) {
			return location[:i], location[i+1:]
		}
		return location, ""
	}
	if info, err := os.Stat(location); strings.HasSuffix(location, "/") || err == nil && info.IsDir() {
		return location, ""
	}
	return filepath.Dir(location), filepath.Base(location)
}
