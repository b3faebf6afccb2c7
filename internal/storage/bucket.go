package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// S3 says how to reach an object store. Its credentials come from AWS_ACCESS_KEY_ID and
// AWS_SECRET_ACCESS_KEY, or from the file that AWS_SHARED_CREDENTIALS_FILE names, by default
// ~/.aws/credentials.
type S3 struct {
	Endpoint string `name:"s3-endpoint" shared:"" env:"DAPPLE_S3_ENDPOINT" help:"URL of the object store for s3:// locations; by default Amazon's." placeholder:"URL"`
	Region   string `name:"s3-region" shared:"" env:"DAPPLE_S3_REGION" help:"Region of the bucket; by default the store is asked."`

	part      uint64            // the part size of uploads, set only by tests; 0 means partBytes
	transport http.RoundTripper // nil selects the S3 client's default transport
}

const amazon = "https://s3.amazonaws.com"

// partBytes is the size of the parts of an upload. There are at most 10,000, so a backup may have
// 320 GB, and each part is held in memory.
const partBytes = 32 << 20

// bucket gives access to the objects below a prefix of an S3 bucket. It implements Place, and provides the listing
// and the existence check of a Tree.
type bucket struct {
	client *minio.Client
	name   string
	prefix string // the common prefix of the object keys; "" or ends with a slash
	part   uint64
}

// openBucket returns a bucket. It does not connect yet.
func (s S3) openBucket(name, prefix string) (*bucket, error) {
	if name == "" {
		return nil, fmt.Errorf("%s/%s names no bucket: write s3://BUCKET/PREFIX", scheme, prefix)
	}
	client, err := s.newClient()
	if err != nil {
		return nil, err
	}
	if prefix != "" {
		prefix += "/"
	}
	return &bucket{client: client, name: name, prefix: prefix, part: cmp.Or(s.part, partBytes)}, nil
}

func (s S3) newClient() (*minio.Client, error) {
	endpoint, err := url.Parse(cmp.Or(s.Endpoint, amazon))
	if err != nil || endpoint.Host == "" || endpoint.Scheme != "http" && endpoint.Scheme != "https" {
		return nil, fmt.Errorf("s3-endpoint: %q is not a URL such as https://s3.example.org", s.Endpoint)
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Secure: endpoint.Scheme == "https", Region: s.Region, Transport: s.transport,
		Creds: s3Keys(),
	})
	if err != nil {
		return nil, fmt.Errorf("object store %s: %w", endpoint, err)
	}
	return client, nil
}

func s3Keys() *credentials.Credentials {
	return credentials.NewChainCredentials([]credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}})
}

// HasKeys reports whether S3 credentials are configured.
func HasKeys() bool {
	keys, err := s3Keys().GetWithContext(nil)
	return err == nil && keys.AccessKeyID != ""
}

// Put implements Place: it uploads the output of write as an object, in parts. The object appears in the store only
// after the last part has arrived.
func (b *bucket) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	from, to := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(to)
		written <- err
		if err != nil {
			// Wrap the error: a bare io.EOF would look like the end of the data, and a truncated object would be stored.
			err = fmt.Errorf("upload: %w", err)
		}
		_ = to.CloseWithError(err)
	}()
	object := &bucketReplica{bucket: b, key: b.prefix + name}
	err := object.putStream(ctx, from, int(b.part))
	_ = from.CloseWithError(errors.Join(err, io.ErrClosedPipe))
	if failed := <-written; failed != nil && !errors.Is(failed, io.ErrClosedPipe) {
		return failed
	}
	return b.explainError(name, err)
}

func (b *bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	object, err := b.client.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, b.explainError(name, err)
	}
	if _, err := object.Stat(); err != nil {
		return nil, errors.Join(b.explainError(name, err), object.Close())
	}
	return object, nil
}

func (b *bucket) List(ctx context.Context) (names []string, err error) {
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix}) {
		if object.Err != nil {
			return nil, b.explainError("", object.Err)
		}
		names = append(names, strings.TrimPrefix(object.Key, b.prefix))
	}
	return names, ctx.Err() // a canceled listing ends without an error of its own, and would look complete
}

// listFiles calls visit for each object below the bucket's prefix. It returns an error if the listing is incomplete.
func (b *bucket) listFiles(ctx context.Context, visit func(File) error) error {
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix, Recursive: true}) {
		if object.Err != nil {
			return b.explainError("", object.Err)
		}
		if strings.HasSuffix(object.Key, "/") { // a placeholder object for a folder, not a file
			continue
		}
		name := strings.TrimPrefix(object.Key, b.prefix)
		// A key with a double slash after the prefix would look like an absolute path, so mark it as relative.
		if strings.HasPrefix(name, "/") {
			name = "./" + name
		}
		if err := visit(File{Path: name, Modified: object.LastModified}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// exists reports whether an object exists. It returns an error unless the store gives a clear response.
func (b *bucket) exists(ctx context.Context, name string) (bool, error) {
	// The name "" stands for the prefix, which is not an object, so check the bucket instead.
	if name == "" {
		return b.client.BucketExists(ctx, b.name)
	}
	_, err := b.client.StatObject(ctx, b.name, b.prefix+name, minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code != minio.NoSuchKey { // only NoSuchKey shows that the object is missing
		return err == nil, b.explainError(name, err)
	}
	found, err := b.client.BucketExists(ctx, b.name) // a missing bucket also causes NoSuchKey, so rule that out
	if err == nil && !found {
		err = errors.New("there is no such bucket")
	}
	return false, b.explainError(name, err)
}

func (b *bucket) sizeOf(ctx context.Context, name string) (int64, error) {
	object, err := b.client.StatObject(ctx, b.name, b.prefix+name, minio.StatObjectOptions{})
	return object.Size, b.explainError(name, err)
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	return b.explainError(name, b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

func (b *bucket) Locate(name string) string { return scheme + b.name + "/" + b.prefix + name }

// explainError adds the object and the store to an error, and fs.ErrNotExist if the object is missing.
func (b *bucket) explainError(name string, err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fmt.Errorf("%w (%w)", err, fs.ErrNotExist)
	}
	return fmt.Errorf("%s at %s: %w", b.Locate(name), b.client.EndpointURL(), err)
}
