package storage

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"

	"github.com/minio/minio-go/v7"
)

// ErrNoSize means that a server reports the size of a file only with its content.
var ErrNoSize = errors.New("the server does not report the size")

// SizeOf returns the size of a file. Unlike Stat, it requests neither content nor a checksum, so it stages nothing from
// tape. The error is ErrMissing or ErrNoSize, or a failure of the storage.
func SizeOf(ctx context.Context, file Stored) (int64, error) {
	r, isWeb := file.(*webReplica)
	if !isWeb {
		info, err := file.Stat(ctx)
		return info.Size, err
	}
	if err := r.checkName(ctx); err != nil {
		return 0, err
	}
	response, err := r.sendToHolder(ctx, http.MethodHead, nil)
	switch {
	case isMissing(err), isMissingBehind(err):
		return 0, missingError{err}
	case hasWebStatus(err, http.StatusMethodNotAllowed, http.StatusNotImplemented):
		return 0, ErrNoSize
	case err != nil:
		return 0, err
	}
	_ = response.Body.Close()
	if response.StatusCode != http.StatusOK || response.ContentLength < 0 {
		return 0, ErrNoSize
	}
	return response.ContentLength, checkPath(r.url, response)
}

// ReadFirstByte shows whether a storage delivers the content of a file, which must not be empty.
func ReadFirstByte(ctx context.Context, file Replica) error {
	body, err := openFirstByte(ctx, file)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.CopyN(io.Discard, body, 1)
	return err
}

func openFirstByte(ctx context.Context, file Replica) (io.ReadCloser, error) {
	const firstByte = "bytes=0-0"
	switch r := file.(type) {
	case *bucketReplica:
		var options minio.GetObjectOptions
		options.Set("Range", firstByte)
		body, _, _, err := r.coreClient().GetObject(ctx, r.name, r.key, options)
		return body, r.explainError(r.key, err)
	case *webReplica:
		// A server may refuse only the range. Open reports any other error.
		if response, err := r.sendToHolder(ctx, http.MethodGet, http.Header{"Range": {firstByte}}); err == nil {
			return response.Body, nil
		}
	}
	return file.Open(ctx, true)
}

// LeadsTo reports whether the local path of other leads to the local file through symbolic links or mounts, so that
// deleting file would take other too. A hard link in another folder outlives the file.
func LeadsTo(other, file Replica) bool {
	from, isLocal := other.(*folderReplica)
	to, alsoLocal := file.(*folderReplica)
	if !isLocal || !alsoLocal || !isSamePath(from.path, to.path) {
		return false
	}
	resolved, err := filepath.EvalSymlinks(from.path)
	return err != nil || isSamePath(filepath.Dir(resolved), filepath.Dir(to.path))
}

// MayBeLink reports whether a file may be a symbolic link. A web server does not tell, and a bucket has no links.
func MayBeLink(file Replica) bool {
	switch r := file.(type) {
	case *bucketReplica:
		return false
	case *folderReplica:
		info, err := os.Lstat(r.path)
		if err != nil {
			return true
		}
		return !info.Mode().IsRegular()
	}
	return true
}

func isSamePath(a, b string) bool {
	// After an error the description is nil, which equals no other.
	one, _ := os.Stat(a)
	other, _ := os.Stat(b)
	return os.SameFile(one, other)
}

// LacksLogin reports whether a request to a server has failed for lack of a password, token or certificate.
func LacksLogin(err error) bool {
	var network *net.OpError
	return hasStatus(err, http.StatusUnauthorized, http.StatusForbidden) || errors.As(err, new(x509.UnknownAuthorityError)) ||
		errors.As(err, &network) && network.Op == "remote error" // the server has refused the TLS handshake
}

// IsServerFault reports whether a server has responded with a status from 500, or has dropped the connection.
func IsServerFault(err error) bool {
	var (
		web    *statusError
		object minio.ErrorResponse
	)
	return errors.As(err, &web) && web.code >= http.StatusInternalServerError ||
		errors.As(err, &object) && object.StatusCode >= http.StatusInternalServerError ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}
