package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

func (r *webReplica) Rename(ctx context.Context, to Stored) error {
	target, web := to.(*webReplica)
	if !web || webAddress(r.url).Host != webAddress(target.url).Host {
		return errOtherStorage
	}
	if folder, _ := r.isFolder(ctx, r.url); folder {
		return r.folderError()
	}
	if there, err := r.exists(ctx, r.url); err != nil {
		return err
	} else if !there {
		return fmt.Errorf("%s: %w", shown(r.url), ErrMissing)
	}
	if err := target.checkFree(ctx); err != nil {
		return err
	}
	if !target.renamable() {
		return renameByCopy(ctx, r, target)
	}
	if err := r.makeCollection(ctx, parentOf(target.url)); err != nil && !answered(err) { // most often it exists
		return err
	}
	err := r.move(ctx, target, "F")
	switch {
	case answered(err, http.StatusPreconditionFailed):
		return fmt.Errorf("%w: %w", ErrExists, err)
	case refusesMove(err):
		return renameByCopy(ctx, r, target)
	}
	return err
}

// refusesMove reports whether a server has answered a MOVE as if it could not rename. Behind a proxy
// that ends TLS, a server takes its own https:// for another server, and answers 502.
func refusesMove(err error) bool {
	return answered(err, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound,
		http.StatusMethodNotAllowed, http.StatusConflict, http.StatusNotImplemented, http.StatusBadGateway)
}

// checkFree returns ErrExists if the name is in use. "Overwrite: F" is not enough, because the
// server that gets a MOVE from a redirector knows only its own files.
func (r *webReplica) checkFree(ctx context.Context) error {
	there, err := r.exists(ctx, r.url)
	if there {
		return fmt.Errorf("%s: %w", shown(r.url), ErrExists)
	}
	return err
}

// renameNew is rename for content with Displace.
func (r *webReplica) renameNew(ctx context.Context, to *webReplica, c *Content) error {
	return c.claim(ctx, func() error {
		err := to.checkFree(ctx)
		if err == nil {
			if err = r.move(ctx, to, "F"); answered(err, http.StatusPreconditionFailed) {
				err = fmt.Errorf("%w: %w", ErrExists, err)
			} else if err == nil {
				err = to.check(ctx, c, false)
			}
			to.failures.note(to.renames(), err)
			if refusesMove(err) {
				return fmt.Errorf("%w: %w", errNotRenamed, err)
			}
		}
		if errors.Is(err, ErrExists) {
			if err := to.checkReplaceable(ctx, r, c); err != nil {
				return err
			}
		}
		return err
	})
}
