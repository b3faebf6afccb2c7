package storage

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"github.com/minio/minio-go/v7"
)

// IsRefused reports whether a storage has denied a request, for example for missing or wrong credentials.
func IsRefused(err error) bool {
	return errors.Is(err, fs.ErrPermission) || !isAtQuota(err) && hasStatus(err, http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed)
}

// IsFull reports whether a storage has no free space for a file.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || hasStatus(err, http.StatusInsufficientStorage) ||
		errors.Is(err, badCopy{short: true}) || isAtQuota(err)
}

// isAtQuota reports whether an object store has refused a write because of a quota. Ceph responds with 403, and
// MinIO with 400. Swift names the quota only in the message of EntityTooLarge.
func isAtQuota(err error) bool {
	var object minio.ErrorResponse
	return errors.As(err, &object) && (strings.Contains(object.Code, "QuotaExceeded") || strings.Contains(object.Message, "exceeds quota"))
}

// IsImmovable reports whether a rename has failed because the storage is full, or because an object store has moved
// the file to an archive storage class or finds it too large. The storage can still delete the file.
func IsImmovable(err error) bool {
	var object minio.ErrorResponse
	return IsFull(err) || IsArchived(err) || errors.As(err, &object) && object.Code == "EntityTooLarge"
}

// IsArchived reports whether an object cannot be read because its store has moved it to an archive storage class.
func IsArchived(err error) bool {
	object, ok := errors.AsType[minio.ErrorResponse](err)
	return ok && object.Code == "InvalidObjectState"
}

// IsUnanswered reports whether a failed request may have taken effect, or still may: the storage itself has not
// responded, or does not show the result of a request that it has accepted.
func IsUnanswered(err error) bool {
	return errors.As(err, new(*url.Error)) || hasStatus(err, http.StatusBadGateway, http.StatusGatewayTimeout) || errors.Is(err, ErrUnconfirmed)
}

// badCopy is the error for a file that was just written and differs from its source. It matches ErrDamaged. short
// is set if the copy is too small, as happens when an XRootD server without free space accepts an upload.
type badCopy struct{ short bool }

func (b badCopy) Error() string {
	if b.short {
		return "the file is damaged at the destination, whose disk may be full"
	}
	return "the file is damaged at the destination"
}

func (badCopy) Unwrap() error { return ErrDamaged }

// hasStatus reports whether an error is a response by HTTP or S3 with one of the statuses.
func hasStatus(err error, statuses ...int) bool {
	var object minio.ErrorResponse
	return hasWebStatus(err, statuses...) || errors.As(err, &object) && slices.Contains(statuses, object.StatusCode)
}

// Responds reports whether the storage of a file is reachable: it queries a random name, and any response counts.
// For a local folder, it reports whether the disk has responded to the last availability check (Replicas.Folders).
func Responds(ctx context.Context, file Replica) bool {
	switch file := file.(type) {
	case *webReplica:
		_, err := hasBeside(ctx, file, partName())
		return err == nil || hasWebStatus(err)
	case *bucketReplica:
		_, err := file.client.StatObject(ctx, file.name, partName(), minio.StatObjectOptions{})
		return err == nil || minio.ToErrorResponse(err).StatusCode != 0
	}
	return !Hangs(file)
}

// missingError wraps a storage's own error for a missing file, and also matches ErrMissing.
type missingError struct{ cause error }

func (e missingError) Error() string {
	text := e.cause.Error()
	if errors.Is(e.cause, ErrMissing) || errors.Is(e.cause, syscall.ENOENT) { // the text says so already
		return text
	}
	return text + ": " + ErrMissing.Error()
}

func (e missingError) Unwrap() []error { return []error{e.cause, ErrMissing} }
