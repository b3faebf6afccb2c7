package storage

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/minio/minio-go/v7"
)

func (r *bucketReplica) Stat(ctx context.Context) (Info, error) {
	object, err := r.describe(ctx)
	if err != nil {
		return Info{}, err
	}
	return Info{Size: object.Size, Modified: object.LastModified, MD5: md5Of(&object)}, nil
}

// describe returns ErrMissing only if the bucket exists.
func (r *bucketReplica) describe(ctx context.Context) (minio.ObjectInfo, error) {
	object, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		return object, r.explain(r.key, err)
	}
	if found, failed := r.client.BucketExists(ctx, r.name); !found && !IsRefused(failed) {
		return object, r.explain(r.key, cmp.Or(failed, errors.New("there is no such bucket")))
	}
	return object, errors.Join(r.explain(r.key, err), ErrMissing)
}

// md5Of returns the MD5 of an object, or "". The ETag is the MD5 unless the object was uploaded in
// parts, or is encrypted with another key than the store's own.
func md5Of(object *minio.ObjectInfo) string {
	sum, err := hex.DecodeString(object.ETag)
	if err != nil || len(sum) != 16 || strings.HasPrefix(object.Metadata.Get("X-Amz-Server-Side-Encryption"), "aws:") ||
		object.Metadata.Get("X-Amz-Server-Side-Encryption-Customer-Algorithm") != "" {
		return ""
	}
	return hex.EncodeToString(sum)
}

// checkFree returns ErrExists if there is such an object.
func (r *bucketReplica) checkFree(ctx context.Context) error {
	_, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	switch {
	case err == nil:
		return fmt.Errorf("%s: %w", r.Locate(r.key), ErrExists)
	case minio.ToErrorResponse(err).Code == minio.NoSuchKey:
		return nil
	}
	return r.explain(r.key, err)
}

func (r *bucketReplica) Rename(ctx context.Context, to Stored) error {
	target, stored := to.(*bucketReplica)
	if !stored || target.client != r.client {
		return errOtherStorage
	}
	return renameByCopy(ctx, r, target)
}
