package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// Rename renames the file on its server. Behind a redirector, it renames the file on every data server that has it.
func (r *webReplica) Rename(ctx context.Context, to Stored) error {
	target, web := to.(*webReplica)
	if !web || serverName(webAddress(r.url)) != serverName(webAddress(target.url)) {
		return errOtherStorage
	}
	if err := errors.Join(r.checkName(ctx), target.checkName(ctx)); err != nil {
		return err
	}
	if folder, _ := r.isFolder(ctx, r.url); folder {
		return r.folderError()
	}
	if holder, err := r.findHolder(ctx); err != nil {
		return err
	} else if holder == "" {
		return fmt.Errorf("%s: %w", formatURL(r.url), ErrMissing)
	}
	if err := target.checkFree(ctx); err != nil {
		return err
	}
	// XRootD does not unescape the Destination header, so copy the file if its new name needs escaping.
	if !target.isRenamable() && r.servers.traitsOf(r.url).xrootd.Load() {
		return renameByCopy(ctx, r, target, nil)
	}
	err := r.forEachTwin(ctx, func() (string, error) { return r.moveMakingFolder(ctx, target) })
	switch {
	case hasWebStatus(err, http.StatusPreconditionFailed):
		return fmt.Errorf("%w: %w", ErrExists, err)
	case refusesMove(err):
		if copyErr := renameByCopy(ctx, r, target, nil); copyErr != nil {
			return fmt.Errorf("%w; and a copy instead: %w", err, copyErr)
		}
		return nil
	case err != nil:
		return err
	}
	holder, err := target.findHolder(ctx)
	if holder == "" {
		return fmt.Errorf("MOVE %s: %w, but %w", formatURL(r.url), ErrUnconfirmed, cmp.Or(err, fmt.Errorf("%s does not exist", formatURL(target.url))))
	}
	return err
}

// ErrUnconfirmed is the error for a successful MOVE whose target does not show. A cache may repeat an earlier 404.
var ErrUnconfirmed = errors.New("the server reports success")

// moveMakingFolder renames the file, and makes the new folder if the server refuses at first. Apache
// answers 409 or 500 without the folder, and nginx 500.
func (r *webReplica) moveMakingFolder(ctx context.Context, to *webReplica) (server string, err error) {
	server, err = r.sendMove(ctx, to, "F")
	if !mayLackFolder(err) {
		return server, err
	}
	if err := r.makeCollection(ctx, parentOf(to.url)); err != nil && !hasWebStatus(err) || IsFull(err) {
		return "", err
	}
	return r.sendMove(ctx, to, "F")
}

// mayLackFolder reports whether a server may have refused a new file because its folder is missing.
func mayLackFolder(err error) bool {
	return hasWebStatus(err, http.StatusConflict, http.StatusNotFound, http.StatusForbidden, http.StatusInternalServerError)
}

// refusesMove reports whether the response to a WebDAV MOVE suggests that the server cannot rename files. That
// includes 502: a server behind a TLS-terminating proxy mistakes the https:// destination for another server.
func refusesMove(err error) bool {
	return hasWebStatus(err, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound,
		http.StatusMethodNotAllowed, http.StatusConflict, http.StatusNotImplemented, http.StatusBadGateway)
}

const (
	// redirectorPause is the pause between checks for a renamed file at a redirector, the front server that sends
	// clients to data servers. A redirector learns of a rename from the data server only after a delay.
	redirectorPause = 50 * time.Millisecond
	// redirectorPauses is the maximum number of times that a rename waits for redirectorPause, until the redirector
	// finds the file under its new name.
	redirectorPauses = 200
)

// sendMove sends a MOVE, and returns the server that has done it. Behind a redirector, it waits until
// the redirector knows the new name.
func (r *webReplica) sendMove(ctx context.Context, to *webReplica, overwrite string) (server string, err error) {
	response, err := r.sendWithoutBody(ctx, "MOVE", r.url, http.Header{"Destination": {webAddress(to.url).String()}, "Overwrite": {overwrite}})
	if err := drainResponse(response, err); err != nil {
		return "", err
	}
	server = response.Request.URL.Host
	for i := 0; server != r.url.Host && i < redirectorPauses; i++ {
		if holder, err := to.findHolder(ctx); err != nil || holder != "" || timing.Sleep(ctx, redirectorPause) != nil {
			break
		}
	}
	return server, nil
}

// forEachTwin removes a file name from every server that has it. free deletes or renames the file at one server,
// and returns that server's host. Behind a redirector, several data servers may have a file of that name, so
// forEachTwin repeats the call until none has.
func (r *webReplica) forEachTwin(ctx context.Context, free func() (server string, err error)) error {
	var done []string
	for attempt := range maxTwins {
		server, err := free()
		// A redirector (a front server) has sent free, the deletion or rename, to a data server that lacks the
		// file, although the previous iteration found the file on some server. If lookups and free alternate, a
		// round-robin redirector may send free to the wrong server every time, so retry free without a lookup. Do
		// that only until free first succeeds: afterwards, the name may belong to a new file, which the lookup
		// below detects.
		if attempt > 0 && len(done) == 0 && isMissingBehind(err) {
			err = askAgainBehind(ctx, func() (err error) {
				server, err = free()
				return err
			})
		}
		switch {
		// The redirector has chosen a data server that no longer has the file. Continue, because another one may have
		// it.
		case isMissingBehind(err):
		case err != nil || server == r.url.Host:
			return err
		default:
			done = append(done, server)
		}
		holder, err := r.findHolder(ctx)
		// The credentials may allow deleting but not reading. The lookup then cannot show whether another server
		// still has the file, so stop without an error.
		if IsRefused(err) {
			return nil
		}
		// Stop if no server has the file. Also stop if it is on a server where this loop has already deleted or renamed
		// it, because another client must have created that file since.
		if err != nil || holder == "" || slices.Contains(done, holder) {
			return err
		}
	}
	return fmt.Errorf("%s is still there after %d attempts: a server behind the redirector keeps it", formatURL(r.url), maxTwins)
}

// findHolder returns the host of the server that has the file, or "" if none has it. It retries while a redirector
// chooses servers that lack the file.
func (r *webReplica) findHolder(ctx context.Context) (server string, err error) {
	err = askAgainBehind(ctx, func() (err error) {
		server, err = r.findServer(ctx, r.url)
		return err
	})
	if isMissingBehind(err) {
		return "", nil
	}
	return server, err
}

// sendToHolder sends a GET or HEAD for the file. A redirector (a front server) may pass it to a data server that
// lacks the file, so it retries until a server that has the file responds. It retries this single request: if a
// whole sequence of requests were retried, a round-robin redirector could send this one to the same server each
// time.
func (r *webReplica) sendToHolder(ctx context.Context, method string, header http.Header) (response *http.Response, err error) {
	err = askAgainBehind(ctx, func() (err error) {
		response, err = r.sendWithoutBody(ctx, method, r.url, header.Clone())
		return err
	})
	return response, err
}

// askAgainBehind repeats a request while a redirector (a front server) sends it to data servers that lack the file.
// A redirector rotates among the servers that once had the file, and one of them may still have it.
func askAgainBehind(ctx context.Context, ask func() error) error {
	for attempt := 1; ; attempt++ {
		err := ask()
		if !isMissingBehind(err) || attempt == maxTwins {
			return err
		}
		if err := timing.Sleep(ctx, redirectorPause); err != nil {
			return err
		}
	}
}

// checkFree returns ErrExists if the name is in use. "Overwrite: F" is not enough: XRootD ignores
// it, and a server behind a redirector knows only its own files.
func (r *webReplica) checkFree(ctx context.Context) error {
	holder, err := r.findHolder(ctx)
	if holder != "" {
		return fmt.Errorf("%s: %w", formatURL(r.url), ErrExists)
	}
	return err
}

// renameNew gives an upload its final name without overwriting a file.
func (r *webReplica) renameNew(ctx context.Context, to *webReplica, c *Content) error {
	return c.claimName(ctx, func() error {
		err := to.checkFree(ctx)
		if err == nil {
			if _, err = r.sendMove(ctx, to, "F"); !hasWebStatus(err, http.StatusPreconditionFailed) {
				return to.checkRenamed(ctx, c, err)
			}
			err = fmt.Errorf("%w: %w", ErrExists, err)
		}
		if errors.Is(err, ErrExists) {
			if err := to.checkReplaceable(ctx, r, c); err != nil {
				return err
			}
		}
		return err
	})
}

// renameOver gives an upload its final name, and replaces a file of that name.
func (r *webReplica) renameOver(ctx context.Context, to *webReplica, c *Content) error {
	// Look for an existing file with the final name. Ignore a failed lookup: the response to the WebDAV MOVE then
	// shows whether the name is in use.
	if holder, _ := to.findHolder(ctx); holder != "" {
		err := to.checkReplaceable(ctx, r, c)
		// Behind a redirector, the old file and the upload may be on different data servers, where the MOVE would not
		// replace the old file. So delete it first.
		if err == nil && holder != to.url.Host {
			err = to.removeName(ctx)
		}
		if err != nil {
			return err
		}
	}
	_, err := r.sendMove(ctx, to, "F")
	if !hasWebStatus(err, http.StatusPreconditionFailed, http.StatusConflict) {
		return to.checkRenamed(ctx, c, err)
	}
	if err := to.checkReplaceable(ctx, r, c); err != nil {
		return err
	}
	if _, err = r.sendMove(ctx, to, "T"); err == nil {
		err = to.checkUpload(ctx, c, false)
	}
	return asNotRenamed(err)
}

// checkRenamed verifies an upload after a WebDAV MOVE to its final name. err is the MOVE's error. If it is nil,
// checkRenamed compares the renamed file with the expected content c. It records the outcome in the server's count
// of failed renames.
func (r *webReplica) checkRenamed(ctx context.Context, c *Content, err error) error {
	if err == nil {
		err = r.checkUpload(ctx, c, false)
	}
	r.failures.noteResult(r.renameFailureKey(), err)
	return asNotRenamed(err)
}

// asNotRenamed wraps err in errNotRenamed if the server refused to rename an upload, or the renamed file is
// damaged. That tells the caller that uploading directly to the final name may still work.
func asNotRenamed(err error) error {
	if errors.Is(err, ErrDamaged) || refusesMove(err) || hasWebStatus(err, http.StatusPreconditionFailed) {
		return fmt.Errorf("%w: %w", errNotRenamed, err)
	}
	return err
}
