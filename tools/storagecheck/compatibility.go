package storagecheck

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Aliases that keep the exported names of 0.1.0 working. The code is now in package storage.

// File describes one file found when listing the contents of a storage.
type File = storage.File

// Listing lists all files of a storage.
type Listing = storage.Listing

// Access holds the settings with which ListingStorage connects to storage.
type Access struct {
	// HTTP reaches WebDAV servers. Token is their bearer token, "" for none.
	HTTP  *http.Client
	Token string
	// S3 makes a client for s3:// locations.
	S3 func() (*minio.Client, error)
}

// ListingStorage returns a Listing of all files below the folder or S3 bucket at the URL location. Its errors wrap
// ErrConfig.
func ListingStorage(location string, access Access) (Listing, error) {
	if u, err := url.Parse(location); err == nil && u.Scheme == "s3" && u.Host != "" && access.S3 != nil {
		store, err := access.S3()
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrConfig, err)
		}
		return storage.ListBucket(store, u.Host, strings.Trim(u.Path, "/")), nil
	}
	tree, err := storage.OpenTree(location, storage.Access{Web: storage.WebAccess{HTTP: access.HTTP, Token: access.tokenFor}})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return tree.List, nil
}

// tokenFor returns the bearer token for a host, as storage.WebAccess.Token requires. The host "" asks for the
// default token, which is a.Token. Access has no per-host tokens, so any other host gets "".
func (a Access) tokenFor(host string) (string, error) {
	if host != "" {
		return "", nil
	}
	return a.Token, nil
}
