package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"time"

	"github.com/google/uuid"
)

// Write uploads the file beside its place, and renames it when it is whole. If the server refuses that, it uploads the file
// in place.
func (r *webReplica) Write(ctx context.Context, c Content) error {
	if r.renamable() && !r.failures.many(r.renames()) {
		err := r.writeBeside(ctx, &c, false, func(part *webReplica) error { return part.uploadPart(ctx, &c) })
		if !errors.Is(err, errNotRenamed) {
			return err
		}
		if !c.Mine(ctx) { // the first upload may have taken hours
			return fmt.Errorf("%s is not written in place, because another mover may have made the copy: %w", shown(r.url), err)
		}
	}
	if err := r.probeApart(ctx, c.From); err != nil {
		return err
	}
	return r.writeInPlace(ctx, &c)
}

// renamable reports whether a MOVE to this name is safe: not every storage decodes the name in its header.
func (r *webReplica) renamable() bool { return r.url.EscapedPath() == r.url.Path }

// renames is the name under which the failures of MOVE are counted.
func (r *webReplica) renames() string { return "rename " + r.url.Host }

// writeBeside has a file written under a name that no other attempt uses, and renames it when it is whole. With prove,
// silence about the checksum is not enough. Whatever the storage does late, or after an error, cannot harm a good copy.
func (r *webReplica) writeBeside(ctx context.Context, c *Content, prove bool, write func(part *webReplica) error) error {
	part := &webReplica{r.web, parentOf(r.url)}
	part.url.Path += partName()
	err := write(part)
	if err == nil {
		err = part.check(ctx, c, prove)
	}
	if err == nil {
		err = c.Progress(0) // after the rename, the server may compute the checksum again
	}
	if err == nil {
		err = part.rename(ctx, r, c)
	}
	if err != nil {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		err = errors.Join(err, part.remove(after))
	}
	return err
}

// uploadPart uploads a file that is to be renamed. Its name begins with a dot, which some servers refuse.
func (r *webReplica) uploadPart(ctx context.Context, c *Content) error {
	err := r.upload(ctx, c)
	if answered(err, http.StatusBadRequest, http.StatusForbidden) {
		return fmt.Errorf("%w: %w", errNotRenamed, err)
	}
	return err
}

// partName returns a new name for a file that is not complete.
func partName() string { return ".dapple-" + uuid.NewString() + ".part" }

// errNotRenamed is a file that the server does not take under another name first, or does not rename.
var errNotRenamed = errors.New("the storage does not rename the file")

// rename gives an upload its final name, and looks whether it is there. It replaces another file of that name.
func (r *webReplica) rename(ctx context.Context, to *webReplica, c *Content) error {
	if c.Displace != nil {
		return r.renameNew(ctx, to, c)
	}
	err := r.move(ctx, to, "F")
	taken := answered(err, http.StatusPreconditionFailed, http.StatusConflict)
	if taken {
		if err := to.checkReplaceable(ctx, r, c); err != nil {
			return err
		}
		err = r.move(ctx, to, "T")
	}
	switch {
	case err == nil:
		err = to.check(ctx, c, false)
	case answered(err, http.StatusBadGateway): // behind a proxy that ends TLS, a server takes its own https:// for another one
		err = fmt.Errorf("%w: %w", errNotRenamed, err)
	}
	if !taken {
		to.failures.note(to.renames(), err)
	}
	if errors.Is(err, ErrDamaged) || answered(err, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound,
		http.StatusMethodNotAllowed, http.StatusConflict, http.StatusPreconditionFailed, http.StatusNotImplemented) {
		return fmt.Errorf("%w: %w", errNotRenamed, err)
	}
	return err
}

func (r *webReplica) move(ctx context.Context, to *webReplica, overwrite string) error {
	return finish(r.send(ctx, "MOVE", r.url, http.Header{"Destination": {webAddress(to.url).String()}, "Overwrite": {overwrite}}))
}

// checkReplaceable returns an error if an upload must not replace what has its name: a folder, with which a MOVE would
// delete all that is in it, the source itself, or the copy of another mover.
func (r *webReplica) checkReplaceable(ctx context.Context, part *webReplica, c *Content) error {
	folder, err := r.isFolder(ctx, r.url)
	if err != nil {
		return fmt.Errorf("%w: %s exists, and may be a folder: %w", errNotRenamed, shown(r.url), err)
	}
	if folder {
		return fmt.Errorf("%s is a folder: if the replica is a mistake, delete it from the catalogue", shown(r.url))
	}
	if err := checkApart(ctx, c.From, shown(r.url), path.Base(part.url.Path)); err != nil {
		return err
	}
	if !c.Mine(ctx) {
		return fmt.Errorf("%s exists, and another mover may have written it", shown(r.url))
	}
	return nil
}

// writeInPlace uploads the file under its own name.
func (r *webReplica) writeInPlace(ctx context.Context, c *Content) error {
	if c.Displace != nil {
		if err := c.claim(ctx, func() error { return r.checkFree(ctx) }); err != nil {
			return err
		}
	}
	err := r.upload(ctx, c)
	if answered(err) {
		return err
	}
	if err == nil {
		if err = r.check(ctx, c, false); !errors.Is(err, ErrDamaged) {
			return err
		}
	}
	return errors.Join(err, r.deletePart(context.WithoutCancel(ctx), c))
}

// upload sends the file, and makes its collection if the server asks for it.
func (r *webReplica) upload(ctx context.Context, c *Content) error {
	err := r.put(ctx, c)
	if answered(err, http.StatusConflict, http.StatusNotFound, http.StatusForbidden) {
		err = r.putInNew(ctx, c)
	}
	return err
}

// putInNew makes the collection of the file and uploads it. Another mover may be making the same collections,
// which servers refuse in many ways, so it tries again after a conflict.
func (r *webReplica) putInNew(ctx context.Context, c *Content) error {
	for attempt := 1; ; attempt++ {
		missing := r.makeCollection(ctx, parentOf(r.url))
		err := r.put(ctx, c)
		if !answered(err) {
			return err
		}
		if attempt == 3 || !answered(err, http.StatusConflict) {
			return errors.Join(err, missing)
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (r *webReplica) put(ctx context.Context, c *Content) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, webAddress(r.url).String(), nil)
	if err != nil {
		return err
	}
	// A server that refuses or redirects says so before the file is sent.
	request.Header.Set("Expect", "100-continue")
	request.Body = http.NoBody // net/http would take an empty file for one of unknown length
	if c.Size > 0 {
		if request.Body, err = c.Open(); err != nil {
			return err
		}
		request.GetBody, request.ContentLength = c.Open, c.Size
	}
	return finish(r.do(request))
}

const (
	// cleanupTimeout is how long a mover tries to delete what a broken upload has left.
	cleanupTimeout = 10 * time.Second
	// inspectTimeout is how much of that it waits to see what that is.
	inspectTimeout = 3 * time.Second
)

// deletePart deletes what a broken upload has left. The server may still be busy with it. A file that is whole
// stays, and so does one about which the server says nothing: the next attempt replaces it.
func (r *webReplica) deletePart(ctx context.Context, c *Content) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	look, stop := context.WithTimeout(ctx, inspectTimeout)
	defer stop()
	if err := r.check(look, c, false); !errors.Is(err, ErrDamaged) {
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
		if errors.As(err, new(*url.Error)) || answered(err, http.StatusBadGateway, http.StatusGatewayTimeout) {
			return fmt.Errorf("%w: %w", ErrDeleting, err)
		}
		if !answered(err, http.StatusLocked) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}
