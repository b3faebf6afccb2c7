package storage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// bucketReplica is a Replica in an object store.
type bucketReplica struct {
	*bucket
	key   string
	store *objectStore
}

// objectStore is an S3 server, with its client and its known capabilities.
type objectStore struct {
	client *minio.Client
	// unconditional is set once a response has shown that the S3 server does not support conditional writes with
	// the header If-None-Match.
	unconditional atomic.Bool
	// wholeCopy is the size up to which the store copies an object in one request.
	wholeCopy int64
}

// withTransportOf returns a copy of the S3 settings that uses the HTTP client's transport, and so trusts the same
// certificate authorities.
func (s S3) withTransportOf(client *http.Client) S3 {
	if client == nil {
		return s
	}
	// Otherwise net/http decompresses objects that are stored gzip-encoded.
	keepEncoding := func(transport *http.Transport) { transport.DisableCompression = true }
	if transport, known := certfiles.CloneTransport(client.Transport, keepEncoding); known {
		s.transport = transport
	}
	return s
}

// inBucket returns the object that a PFN names: s3s://HOST:PORT/BUCKET/KEY. The scheme s3 uses plain HTTP, unless the
// port is 443 or omitted.
func (r *Replicas) inBucket(u *url.URL) (Replica, error) {
	name, key, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	if name == "" || key == "" {
		return nil, fmt.Errorf("%s names no object: the prefix of the RSE's protocol begins with the bucket", formatURL(u))
	}
	access := S3{Endpoint: "https://" + u.Host}
	if port := u.Port(); u.Scheme == "s3" && port != "" && port != "443" {
		access.Endpoint = "http://" + u.Host
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	store := r.stores[access.Endpoint]
	if store == nil {
		client, err := access.withTransportOf(r.web.access.HTTP).newClient()
		if err != nil {
			return nil, err
		}
		store = &objectStore{client: client, wholeCopy: wholeCopy}
		r.stores[access.Endpoint] = store
	}
	return &bucketReplica{&bucket{client: store.client, name: name}, key, store}, nil
}

func (r *bucketReplica) Open(ctx context.Context, _ bool) (io.ReadCloser, error) {
	object, err := r.bucket.Open(ctx, r.key)
	if errors.Is(err, fs.ErrNotExist) {
		err = missingError{err}
	}
	return object, err
}

// Delete deletes the object. It ignores NoSuchKey, which Google's store returns for a missing object where Amazon's
// reports success.
func (r *bucketReplica) Delete(ctx context.Context) error {
	return ignoreMissing(r.bucket.Delete(ctx, r.key))
}

// Confirm checks that shown, the error from reading the object, is not caused by a faulty store, and returns nil
// if so. For ErrMissing, the bucket must exist and the object must still be missing. For ErrDamaged, the store
// must report a random name as missing, which rules out a server that sends content for any name.
func (r *bucketReplica) Confirm(ctx context.Context, shown error) error {
	key := r.key
	if errors.Is(shown, ErrDamaged) {
		key += "-dapple-check-" + rand.Text()
	}
	there, err := r.exists(ctx, key)
	if there {
		err = fmt.Errorf("the store says that %s exists, which should be missing", r.Locate(key))
	}
	return err
}

// IsFolder returns false: buckets have no folders.
func (r *bucketReplica) IsFolder(context.Context) (bool, error) { return false, nil }
