package storage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// webReplica is a Replica that is reached by HTTP: GET, PUT and DELETE, as WebDAV servers and many object stores
// have them. MKCOL is used only if a server asks for the collection first.
type webReplica struct {
	*web
	url *url.URL
	// described is set when Stat has found a file, so that the next Delete need not ask whether it is a folder.
	described atomic.Bool
}

func (r *webReplica) Open(ctx context.Context, exact bool) (io.ReadCloser, error) {
	if exact {
		if err := r.checkName(ctx); err != nil {
			return nil, err
		}
	}
	response, err := r.sendToHolder(ctx, http.MethodGet, nil)
	if isMissing(err) {
		return nil, missingError{err}
	}
	if err == nil && exact {
		err = checkWhole(response, r.url)
	}
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// IsRedirected reports whether a server sends the readers of a file to another server, or fails to send the file.
// The files of such a storage lie on several servers.
func IsRedirected(ctx context.Context, file Replica) bool {
	r, web := file.(*webReplica)
	if !web {
		return false
	}
	response, err := r.sendWithoutBody(ctx, http.MethodGet, r.url, nil)
	if err != nil {
		return true
	}
	_ = response.Body.Close()
	return !isAskedServer(webAddress(r.url), response.Request.URL)
}

// checkWhole returns an error if the response to a GET may not contain the complete requested file, for example
// because its status is not 200 or its length is unknown. On error, it closes the body.
func checkWhole(response *http.Response, asked *url.URL) error {
	err := checkPath(asked, response)
	switch {
	case response.StatusCode != http.StatusOK:
		err = fmt.Errorf("answered %s, which is not the file", response.Status)
	case err == nil && response.ContentLength < 0 && response.ProtoMajor < 2 && len(response.TransferEncoding) == 0:
		err = errors.New("the server does not say how long the file is")
	}
	if err != nil {
		_ = response.Body.Close()
		return fmt.Errorf("GET %s: %w", formatURL(asked), err)
	}
	return nil
}

// drainResponse takes the result of a request, and reads the rest of the response, so that the connection can be
// reused.
func drainResponse(response *http.Response, err error) error {
	if err != nil {
		return err
	}
	_, _ = io.CopyN(io.Discard, response.Body, 1<<20)
	return response.Body.Close()
}

// checkUpload compares the file on the server with the content that was written. It returns ErrDamaged only if it
// has read the file, because a server's sizes and checksums may be wrong or stale. With prove, it also reads a
// file for which the server reports no checksum.
func (r *webReplica) checkUpload(ctx context.Context, c *Content, prove bool) error {
	said, proven, err := r.compareHeaders(ctx, c)
	if proven {
		c.noteConfirmation(true)
	}
	if err == nil && said == "" && prove && !proven {
		said = "has no known checksum"
	}
	if err != nil || said == "" {
		return err
	}
	body, err := r.Open(ctx, true)
	if err != nil {
		return fmt.Errorf("%s %s, and cannot be read to find out: %w", r.url.Redacted(), said, err)
	}
	defer body.Close()
	read := &countedReader{Reader: body}
	err = c.Compare(read)
	if errors.Is(err, ErrDamaged) {
		if err = r.Confirm(ctx, err); err == nil {
			err = badCopy{short: read.ended && read.bytes < c.Size}
		}
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", r.url.Redacted(), said, err)
	}

	c.noteConfirmation(true)
	return nil
}

// countedReader counts what it reads.
type countedReader struct {
	io.Reader
	bytes int64
	ended bool
}

func (c *countedReader) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	c.bytes, c.ended = c.bytes+int64(n), errors.Is(err, io.EOF)
	return n, err
}

// compareHeaders compares the size and the Adler-32 (RFC 3230) that a server reports with the content. It returns
// the difference, or "". proven is set if the server has reported the right checksum.
func (r *webReplica) compareHeaders(ctx context.Context, c *Content) (wrong string, proven bool, err error) {
	response, err := r.sendHead(ctx)
	if err != nil {
		return "", false, err
	}
	if got := response.ContentLength; got >= 0 && got != c.Size {
		return fmt.Sprintf("has %d bytes after %d were written", got, c.Size), false, nil
	}
	for digest := range strings.SplitSeq(response.Header.Get("Digest"), ",") {
		kind, got, _ := strings.Cut(strings.TrimSpace(digest), "=")
		if c.Adler32 == "" || !strings.EqualFold(kind, "adler32") {
			continue
		}
		if !sameAdler32(got, c.Adler32) {
			return fmt.Sprintf("has the checksum %s after %s was written", got, c.Adler32), false, nil
		}
		proven = true
	}
	return "", proven, nil
}

// sameAdler32 compares checksums. Leading zeros are optional.
func sameAdler32(a, b string) bool {
	return strings.EqualFold(strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0"))
}

// lockedAttempts is the maximum number of attempts to create a WebDAV folder (MKCOL) while the server responds with
// 423 Locked, because another request is creating the same folder.
const lockedAttempts = 10

// makeCollection creates a WebDAV collection (a folder) and its missing parents.
func (r *webReplica) makeCollection(ctx context.Context, u *url.URL) error {
	err := r.sendMKCOL(ctx, u)
	if !hasWebStatus(err, http.StatusConflict, http.StatusNotFound) || path.Clean(u.Path) == "/" {
		return err
	}
	if err := r.makeCollection(ctx, parentOf(u)); err != nil && !hasWebStatus(err) || IsFull(err) {
		return err
	}
	return r.sendMKCOL(ctx, u)
}

// sendMKCOL creates one WebDAV collection (a folder). It retries while the server responds with 423 Locked.
func (r *webReplica) sendMKCOL(ctx context.Context, u *url.URL) error {
	for attempt := 1; ; attempt++ {
		err := drainResponse(r.sendWithoutBody(ctx, "MKCOL", u, nil))
		if !hasWebStatus(err, http.StatusLocked) || attempt == lockedAttempts || timing.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// Delete deletes the file. It refuses to delete a folder, because dCache and EOS would delete all that is in it.
func (r *webReplica) Delete(ctx context.Context) error {
	if err := r.checkName(ctx); err != nil {
		return err
	}
	if r.described.Swap(false) {
		return r.removeName(ctx)
	}
	// If the folder check fails, delete the file anyway: on some servers, a login may delete but not list.
	if folder, _ := r.isFolder(ctx, r.url); folder {
		return fmt.Errorf("%s is a folder, and only files are deleted: if the replica is a mistake, delete it from the catalogue", formatURL(r.url))
	}
	return r.removeName(ctx)
}

// removeName sends a DELETE for the name, whether it is a file or a folder. Behind a redirector, it deletes the
// name on all data servers.
func (r *webReplica) removeName(ctx context.Context) error {
	err := r.forEachTwin(ctx, func() (string, error) {
		response, err := r.sendWithoutBody(ctx, http.MethodDelete, r.url, http.Header{"Depth": {"0"}})
		if err := drainResponse(response, err); err != nil {
			return "", err
		}
		return response.Request.URL.Host, nil
	})
	if hasWebStatus(err, http.StatusNotFound, http.StatusGone) {
		return nil
	}
	return err
}

// Confirm double-checks the error shown, and returns nil if it is credible. For ErrMissing, the file's folder must
// exist before and after the server reports the file missing again. For ErrDamaged, the server must report a random
// name as missing.
func (r *webReplica) Confirm(ctx context.Context, shown error) error {
	if errors.Is(shown, ErrDamaged) {
		return r.checkPages(ctx)
	}
	folder := parentOf(r.url)
	for _, u := range []*url.URL{folder, r.url, folder} {
		there, err := r.exists(ctx, u)
		switch {
		case err != nil:
			return err
		case there && u != folder:
			return fmt.Errorf("%s was missing and is there", r.url.Redacted())
		case !there && u == folder:
			return fmt.Errorf("%s is missing with its folder: make the folder if it is gone for good", r.url.Redacted())
		}
	}
	return nil
}

// checkPages requests a random file name next to this file, and returns an error unless the server reports it as
// missing. A server that fails this check may respond to every URL with an HTML page, such as a login form, which
// would be mistaken for a damaged file.
func (r *webReplica) checkPages(ctx context.Context) error {
	other := webAddress(r.url)
	other.Path, other.RawPath = strings.TrimSuffix(r.url.Path, "/")+"-dapple-check-"+rand.Text(), ""
	response, err := r.sendWithoutBody(ctx, http.MethodGet, other, nil)
	if hasWebStatus(err, http.StatusNotFound, http.StatusGone) {
		return nil
	}
	if err == nil {
		_ = response.Body.Close()
		err = fmt.Errorf("GET %s: answered %s for a file that does not exist", formatURL(other), response.Status)
	}
	return fmt.Errorf("the server does not say which files are missing, so what it sends may be a page instead of the file: %w", err)
}

func (r *webReplica) IsFolder(ctx context.Context) (bool, error) { return r.isFolder(ctx, r.url) }

// parentOf returns the URL of the folder that contains u, with a trailing slash.
func parentOf(u *url.URL) *url.URL {
	parent := *u
	parent.Path, parent.RawPath = strings.TrimSuffix(path.Dir(strings.TrimSuffix(u.Path, "/")), "/")+"/", ""
	return &parent
}
