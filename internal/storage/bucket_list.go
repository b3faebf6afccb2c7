package storage

import "github.com/minio/minio-go/v7"

// ListBucket lists the objects below a prefix through the caller's client. The prefix has no slash at either end.
func ListBucket(client *minio.Client, name, prefix string) Listing {
	if prefix != "" {
		prefix += "/"
	}
	return (&bucket{client: client, name: name, prefix: prefix}).listFiles
}
