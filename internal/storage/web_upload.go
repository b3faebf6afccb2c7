package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// Write uploads the file under a temporary name, and renames it when it is complete. If the server refuses that,
// Write uploads directly to the final name.
func (r *webReplica) Write(ctx context.Context, c Content) error {
	if err := r.checkName(ctx); err != nil {
		return err
	}

	c.noteConfirmation(false)
	var refusal error // of the upload under a temporary name
	if r.isRenamable() && !r.failures.isBackingOff(r.renameFailureKey()) {
		err := r.writeBeside(ctx, &c, false, func(part *webReplica) error {
			refusal = part.uploadPart(ctx, &c)
			return refusal
		})
		if !errors.Is(err, errNotRenamed) {
			return err
		}
		c.noteConfirmation(false)

		// The failed upload under a temporary name may have taken hours. Before writing to the final name, check
		// that the file has not been assigned to another mover since.
		if !c.Mine(ctx) {
			return fmt.Errorf("%s is not written in place, because another mover may have made the copy: %w", formatURL(r.url), err)
		}
	}
	if err := r.probeApart(ctx, c.From); err != nil {
		return err
	}
	err := r.writeInPlace(ctx, &c)
	// Only now is it certain that the server has refused the name, and not the login.
	if err == nil && refusal != nil {
		r.failures.noteResult(r.renameFailureKey(), refusal)
	}
	return err
}

// isRenamable reports whether a MOVE to this name is safe. Not every server decodes an escaped name in the header
// Destination.
func (r *webReplica) isRenamable() bool { return r.url.EscapedPath() == r.url.Path }

// renameFailureKey returns the key under which this server's failed MOVE requests are counted, so that uploads can
// avoid renaming there for a while.
func (r *webReplica) renameFailureKey() string { return "rename " + r.url.Host }

// writeBeside calls write to upload the file under a temporary name, checks the upload, and renames it. So a late or
// failed request cannot harm a good copy. With prove, it reads the upload back if the server reports no checksum.
func (r *webReplica) writeBeside(ctx context.Context, c *Content, prove bool, write func(part *webReplica) error) error {
	part := &webReplica{web: r.web, url: parentOf(r.url)}
	part.url.Path += c.webPartName(r.url.Path)
	err := write(part)
	if err == nil {
		err = part.checkUpload(ctx, c, prove)
	}
	if err == nil {
		// Signal progress, so that the copy does not count as stalled: after the rename, the server may take long
		// to compute the checksum again.
		err = c.Progress(0)
	}
	if err == nil && c.Displace != nil {
		err = part.renameNew(ctx, r, c)
	} else if err == nil {
		err = part.renameOver(ctx, r, c)
	}
	if err != nil {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		err = errors.Join(err, part.removeName(after))
	}
	return err
}

// uploadPart uploads the content to a temporary name. That name begins with a dot, which some servers refuse.
func (r *webReplica) uploadPart(ctx context.Context, c *Content) error {
	err := r.uploadFile(ctx, c, nil)
	if hasWebStatus(err, http.StatusBadRequest, http.StatusForbidden) {
		return fmt.Errorf("%w: %w", errNotRenamed, err)
	}
	return err
}

// partName returns a new, random name for a temporary file.
func partName() string { return ".dapple-" + uuid.NewV4().String() + ".part" }

// errNotRenamed means that the server refuses an upload under a temporary name, or the rename that follows.
var errNotRenamed = errors.New("the storage does not rename the file")

// checkReplaceable returns an error if the final name is taken by something that an upload must not replace: a
// folder, which a MOVE would delete with its contents, the upload's own source, or another mover's copy.
func (r *webReplica) checkReplaceable(ctx context.Context, part *webReplica, c *Content) error {
	folder, err := r.isFolder(ctx, r.url)
	if err != nil {
		return fmt.Errorf("%w: %s exists, and may be a folder: %w", errNotRenamed, formatURL(r.url), err)
	}
	if folder {
		return r.folderError()
	}
	if err := checkApart(ctx, c.From, formatURL(r.url), path.Base(part.url.Path)); err != nil {
		return err
	}
	if !c.Mine(ctx) {
		return fmt.Errorf("%s exists, and another mover may have written it", formatURL(r.url))
	}
	return nil
}

// writeInPlace uploads the file under its own name.
func (r *webReplica) writeInPlace(ctx context.Context, c *Content) error {
	if c.Displace != nil {
		return c.claimName(ctx, func() error { return r.writeNew(ctx, c) })
	}
	// If the server redirects requests to several data servers, an upload would replace the existing file on only
	// one of them. So first delete the file on all.
	if holder, _ := r.findHolder(ctx); holder != "" && holder != r.url.Host {
		if err := r.checkOwnName(ctx, c); err != nil {
			return err
		}
		if err := r.removeName(ctx); err != nil {
			return err
		}
	}
	return r.finishInPlace(ctx, c, r.uploadFile(ctx, c, nil))
}

// writeNew uploads the file directly to its final name. It returns ErrExists if that name is in use, so that the
// caller can move the existing file away first.
func (r *webReplica) writeNew(ctx context.Context, c *Content) error {
	err := r.checkFree(ctx)
	if err == nil {
		err = r.uploadFile(ctx, c, http.Header{"If-None-Match": {"*"}})
		if hasWebStatus(err, http.StatusNotImplemented) {
			err = r.uploadFile(ctx, c, nil)
		}
		if !hasWebStatus(err, http.StatusPreconditionFailed) {
			return r.finishInPlace(ctx, c, err)
		}
		err = fmt.Errorf("%w: %w", ErrExists, err)
	}
	if errors.Is(err, ErrExists) && !c.duplicate {
		if err := r.checkOwnName(ctx, c); err != nil {
			return err
		}
	}
	return err
}

// checkOwnName is called before an upload moves or deletes an existing file at its final name. It returns an error
// if that file must stay: it is a folder, another mover may have written it, or the upload's source cannot be read
// to its end.
func (r *webReplica) checkOwnName(ctx context.Context, c *Content) error {
	if folder, _ := r.isFolder(ctx, r.url); folder {
		return r.folderError()
	}
	source, err := c.Open()
	if err != nil {
		return err
	}
	defer source.Close()
	if _, err := Copy(io.Discard, source); err != nil {
		return err
	}
	if !c.Mine(ctx) {
		return fmt.Errorf("%s exists, and another mover may have written it", formatURL(r.url))
	}
	return nil
}

// finishInPlace completes an upload that went directly to the final name, and whose result is err. It checks the
// uploaded file, and removes it if it is incomplete.
func (r *webReplica) finishInPlace(ctx context.Context, c *Content, err error) error {
	if hasWebStatus(err) {
		return err
	}
	if err == nil {
		if err = r.checkUpload(ctx, c, false); !errors.Is(err, ErrDamaged) {
			return err
		}
	}
	return errors.Join(err, r.deletePart(context.WithoutCancel(ctx), c))
}

// uploadFile sends the file. If the response suggests that the parent folder (a WebDAV collection) is missing, it
// creates that folder and sends the file again.
func (r *webReplica) uploadFile(ctx context.Context, c *Content, header http.Header) error {
	err := r.sendPut(ctx, c, header)
	if mayLackFolder(err) {
		err = r.putInNew(ctx, c, header)
	}
	return err
}

// putInNew creates the file's parent folder (a WebDAV collection) and uploads the file. Another mover may be
// creating the same folders, which servers refuse in many ways, so it tries again after a conflict.
func (r *webReplica) putInNew(ctx context.Context, c *Content, header http.Header) error {
	for attempt := 1; ; attempt++ {
		missing := r.makeCollection(ctx, parentOf(r.url))
		err := r.sendPut(ctx, c, header)
		if !hasWebStatus(err) {
			return err
		}
		if attempt == 3 || !hasWebStatus(err, http.StatusConflict, http.StatusLocked) {
			return errors.Join(err, missing)
		}
		if err := timing.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func (r *webReplica) sendPut(ctx context.Context, c *Content, header http.Header) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, webAddress(r.url).String(), nil)
	if err != nil {
		return err
	}
	// Learn the server's properties (an OPTIONS request) before opening the source of the upload, so that the open
	// source does not sit idle during that request.
	if err := r.learnTraits(ctx, request.URL); err != nil {
		return err
	}
	maps.Copy(request.Header, header)
	request.Body = http.NoBody // net/http would take an empty file for one of unknown length
	var sending atomic.Bool    // set while the last read from the source has succeeded
	if c.Size > 0 {
		// With this header, a server can refuse or redirect the upload before the file is sent. Omit it for an
		// empty file, because XRootD would wait for a body.
		request.Header.Set("Expect", "100-continue")
		request.ContentLength = c.Size
		request.GetBody = func() (io.ReadCloser, error) {
			source, err := c.Open()
			if err != nil {
				return nil, err
			}
			return watchedSource{source, &sending}, nil
		}
		if request.Body, err = request.GetBody(); err != nil {
			return err
		}
	}
	err = drainResponse(r.sendRequest(request))
	// Add a hint if the destination's disk may be full. In that case nginx responds with 500, and XRootD may close
	// the connection.
	if hasWebStatus(err, http.StatusInternalServerError) || err != nil && !hasWebStatus(err) && sending.Load() && ctx.Err() == nil {
		err = fmt.Errorf("%w (the destination has given up the upload: its disk may be full)", err)
	}
	return err
}

// watchedSource wraps the reader of the file being uploaded, and records whether its last read has succeeded. If it
// has, a failed upload is the fault of the destination.
type watchedSource struct {
	io.ReadCloser
	works *atomic.Bool
}

func (s watchedSource) Read(b []byte) (int, error) {
	n, err := s.ReadCloser.Read(b)
	s.works.Store(err == nil || err == io.EOF) //nolint:errorlint // only this very error is the end
	return n, err
}

const (
	// cleanupTimeout is the time limit for deleting the remains of a broken upload.
	cleanupTimeout = 10 * time.Second
	// inspectTimeout is the part of cleanupTimeout that may be spent checking whether a failed upload has left an
	// incomplete file.
	inspectTimeout = 3 * time.Second
)

// deletePart deletes the incomplete file of a broken upload, and retries while the server has it locked. It keeps a
// file that is complete or cannot be inspected: the next attempt replaces it.
func (r *webReplica) deletePart(ctx context.Context, c *Content) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	look, stop := context.WithTimeout(ctx, inspectTimeout)
	defer stop()
	if err := r.checkUpload(look, c, false); !errors.Is(err, ErrDamaged) {
		return nil
	}
	for {
		if !c.Mine(ctx) {
			return nil
		}
		free := r.Delete
		if c.Displace != nil && !c.duplicate {
			free = c.Displace
		}
		err := free(ctx)
		if IsUnanswered(err) {
			return fmt.Errorf("%w: %w", ErrDeleting, err)
		}
		if !hasWebStatus(err, http.StatusLocked) || timing.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}
