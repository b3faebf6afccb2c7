package storage

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

func (r *bucketReplica) Stat(ctx context.Context) (Info, error) {
	object, err := r.describeObject(ctx)
	if err != nil {
		return Info{}, err
	}
	info := Info{Size: object.Size, Modified: object.LastModified, MD5: md5Of(&object)}
	info.Clock, _ = http.ParseTime(object.Headers.Get("Date"))
	return info, nil
}

// describeObject returns the S3 object's metadata. It returns ErrMissing for a missing object, but a different
// error if the bucket itself is missing.
func (r *bucketReplica) describeObject(ctx context.Context) (minio.ObjectInfo, error) {
	object, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		return object, r.explainError(r.key, err)
	}
	if found, failed := r.client.BucketExists(ctx, r.name); !found && !IsRefused(failed) {
		return object, r.explainError(r.key, cmp.Or(failed, errors.New("there is no such bucket")))
	}
	return object, missingError{r.explainError(r.key, err)}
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

// checkFree returns ErrExists if the object exists. A login that may not list the bucket gets 403 for a missing
// object. If conditional is set, a 403 counts as missing, because the store will refuse the conditional write if the
// name is in use.
func (r *bucketReplica) checkFree(ctx context.Context, conditional bool) error {
	_, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	switch {
	case err == nil:
		return fmt.Errorf("%s: %w", r.Locate(r.key), ErrExists)
	case minio.ToErrorResponse(err).Code == minio.NoSuchKey, hasStatus(err, http.StatusForbidden) && conditional:
		return nil
	}
	return r.explainError(r.key, err)
}

// wholeCopy is the largest object size that is copied in one request, and the part size for larger objects. S3 allows
// 5 GB, but a request should end well before a proxy times out.
const wholeCopy = 1 << 30

// Rename moves the object to the name to: it asks the object store to copy the object, checks that the copy
// matches, and deletes the original.
func (r *bucketReplica) Rename(ctx context.Context, to Stored) error {
	target, stored := to.(*bucketReplica)
	if !stored || target.client.EndpointURL().Host != r.client.EndpointURL().Host {
		return errOtherStorage
	}
	before, err := r.describeObject(ctx)
	if err != nil {
		return err
	}
	if err := target.checkFree(ctx, true); err != nil {
		return err
	}
	// Do not even request such a copy in parts: the request can crash Ceph's gateway.
	if r.isAmbiguousSource() && before.Size > r.store.wholeCopy {
		return renameByCopy(ctx, r, target, nil)
	}
	err = target.copyFrom(ctx, r, &before)
	if !IsFull(err) && hasStatus(err, http.StatusNotImplemented, http.StatusBadRequest, http.StatusMethodNotAllowed) {
		return renameByCopy(ctx, r, target, nil)
	}
	if err != nil {
		return target.explainError(target.key, err)
	}
	copied, err := target.describeObject(ctx)
	if errors.Is(err, ErrMissing) {
		return fmt.Errorf("%s is not renamed, because the store reports a copy that does not exist", r.Locate(r.key))
	} else if err != nil {
		return err
	}
	after, err := r.describeObject(ctx)
	if err != nil {
		return err
	}
	// If the MD5s differ, compare the contents too: an ETag may look like an MD5 without being one.
	doubted := r.isAmbiguousSource()
	if one, other := md5Of(&before), md5Of(&copied); one != "" && other != "" {
		doubted = one != other
	}
	differs := doubted && !hasSameContent(ctx, r, target)
	if copied.Size != before.Size || differs || after.ETag != before.ETag {
		return errors.Join(fmt.Errorf("%s is not renamed, because its copy differs from it", r.Locate(r.key)), target.Delete(ctx))
	}
	return r.Delete(ctx)
}

// isAmbiguousSource reports whether a store may take the object's name for another one in a request to copy it.
// Ceph decodes the source of a part copy twice, so that it copies "run 1" instead of "run%201".
func (r *bucketReplica) isAmbiguousSource() bool { return strings.ContainsAny(r.key, "%?") }

func hasSameContent(ctx context.Context, a, b Replica) bool {
	one, err := readFingerprint(ctx, a)
	if err != nil {
		return false
	}
	other, err := readFingerprint(ctx, b)
	return err == nil && one == other
}

// storageClassHeader names the header that sets an S3 object's storage class. A request to copy an object must send
// it, or the new object gets the class STANDARD.
const storageClassHeader = "X-Amz-Storage-Class"

// copyFrom lets the store copy an object to this name, unless the name is in use.
func (r *bucketReplica) copyFrom(ctx context.Context, from *bucketReplica, object *minio.ObjectInfo) error {
	size, class := object.Size, object.Metadata.Get(storageClassHeader)
	c := &Content{Displace: func(context.Context) error { return ErrExists }}
	if size <= r.store.wholeCopy {
		return r.publishObject(ctx, c, func(exclusive bool) error {
			header := map[string]string{}
			if class != "" {
				header[storageClassHeader] = class
			}
			if exclusive {
				header["If-None-Match"] = "*"
			}
			_, err := r.coreClient().CopyObject(ctx, from.name, from.key, r.name, r.key, header, minio.CopySrcOptions{}, minio.PutObjectOptions{})
			return err
		})
	}
	options := minio.PutObjectOptions{ContentType: object.ContentType, UserMetadata: object.UserMetadata, StorageClass: class}
	return r.inParts(ctx, c, options, func(upload string) (all []minio.CompletePart, err error) {
		each := partSize(size, r.store.wholeCopy)
		for at := int64(0); at < size; at += each {
			part, err := r.coreClient().CopyObjectPart(ctx, from.name, from.key, r.name, r.key, upload, len(all)+1, at, min(each, size-at), nil)
			if err != nil {
				return nil, err
			}
			all = append(all, part)
		}
		return all, nil
	})
}
