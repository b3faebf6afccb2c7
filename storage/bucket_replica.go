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

	"github.com/minio/minio-go/v7"
)

// bucketReplica is a Replica in an object store.
type bucketReplica struct {
	*bucket
	key string
}

// inBucket returns the object that a PFN names: s3s://HOST:PORT/BUCKET/KEY. With s3, the store is asked by HTTPS only
// at its usual port.
func (r *Replicas) inBucket(u *url.URL) (Replica, error) {
	name, key, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	if name == "" || key == "" {
		return nil, fmt.Errorf("%s names no object: the prefix of the RSE's protocol begins with the bucket", shown(u))
	}
	store := S3{Endpoint: "https://" + u.Host}
	if transport, known := r.web.http.Transport.(*http.Transport); known {
		transport = transport.Clone()
		transport.DisableCompression = true // else package http unpacks objects that are stored packed
		store.transport = transport
	}
	if port := u.Port(); u.Scheme == "s3" && port != "" && port != "443" {
		store.Endpoint = "http://" + u.Host
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	client := r.stores[store.Endpoint]
	if client == nil {
		var err error
		if client, err = store.client(); err != nil {
			return nil, err
		}
		r.stores[store.Endpoint] = client
	}
	return &bucketReplica{&bucket{client: client, name: name}, key}, nil
}

func (r *bucketReplica) Open(ctx context.Context, _ bool) (io.ReadCloser, error) {
	object, err := r.bucket.Open(ctx, r.key)
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.Join(err, ErrMissing)
	}
	return object, err
}

// Write uploads large files in parts. The store makes the object when it has all of them, and compares their MD5.
func (r *bucketReplica) Write(ctx context.Context, c Content) error {
	if c.Displace != nil {
		if err := c.claim(ctx, func() error { return r.checkFree(ctx) }); err != nil {
			return err
		}
	}
	source, err := c.Open()
	if err != nil {
		return err
	}
	defer source.Close()
	_, err = r.client.PutObject(ctx, r.name, r.key, uploadReader{source}, c.Size, minio.PutObjectOptions{
		ContentType: "application/octet-stream", SendContentMd5: true, Progress: sent(c.Progress),
	})
	if err != nil {
		return r.explain(r.key, err)
	}
	info, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	if err == nil && info.Size != c.Size {
		err = fmt.Errorf("has %d bytes after %d were written", info.Size, c.Size)
	}
	return r.explain(r.key, err)
}

// sent is told what goes out. A part is read before it is sent, which may take longer than a copy may go without progress.
type sent func(bytes int64) error

func (s sent) Read(b []byte) (int, error) { return len(b), s(0) }

// uploadReader keeps the client from taking io.ErrUnexpectedEOF, with which a broken connection ends, for the end of
// the file.
type uploadReader struct{ io.Reader }

func (r uploadReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("read the source: %w", err)
	}
	return n, err
}

func (r *bucketReplica) Delete(ctx context.Context) error { return r.bucket.Delete(ctx, r.key) }

// Confirm believes that an object is missing if its bucket is there, and that one is damaged if the store does not
// send something for every name.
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
