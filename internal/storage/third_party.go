package storage

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ThirdParty copies a file directly from one storage to another: one of them gets a COPY, and then reads or writes
// the file at the other one, as the storages of the WLCG do.
type ThirdParty struct {
	// Way is "pull" if the destination gets the COPY, or "push" if the source does.
	Way      string
	from, to *webReplica
}

// ThirdParties returns the ways to copy a file directly, the preferred one first. It leaves out those that have just
// failed several times between the two servers.
func ThirdParties(from, to Replica) (ways []ThirdParty) {
	source, web := from.(*webReplica)
	destination, too := to.(*webReplica)
	// Both files must be on HTTP servers. Neither URL may contain a password, which the other server would see.
	if !web || !too || source.url.User != nil || destination.url.User != nil {
		return nil
	}
	if !destination.isRenamable() {
		return nil
	}
	for _, way := range []string{"pull", "push"} {
		if t := (ThirdParty{way, source, destination}); !destination.failures.isBackingOff(t.routeKey()) {
			ways = append(ways, t)
		}
	}
	return ways
}

func (t *ThirdParty) routeKey() string { return t.Way + " " + t.from.url.Host + " " + t.to.url.Host }

// ErrWayGivenUp is added to the error of a server-to-server copy when its mode (pull or push) has failed so many
// times in a row between the two servers that the mode is skipped for a while. Further failures do not carry it,
// until a success has reset the count.
var ErrWayGivenUp = errors.New("this way is not tried for 10 minutes")

// Write copies the file, whole or not at all.
func (t *ThirdParty) Write(ctx context.Context, c Content) error {
	// Ignore an HTTP error status here: it usually means that the destination's parent folder (a WebDAV collection)
	// already exists.
	if err := t.to.makeCollection(ctx, parentOf(t.to.url)); err != nil && !hasWebStatus(err) {
		return err
	}
	err := t.to.writeBeside(ctx, &c, true, func(part *webReplica) error { return t.copyTo(ctx, part, &c) })
	if t.to.failures.noteResult(t.routeKey(), err) == manyFailures {
		err = fmt.Errorf("%w; %w", err, ErrWayGivenUp)
	}
	return err
}

// copyTo sends a WebDAV COPY request that makes the two storage servers copy the file directly to the temporary
// file part, and waits for the result.
func (t *ThirdParty) copyTo(ctx context.Context, part *webReplica, c *Content) error {
	active, passive, role, activities := part, t.from, "Source", "DOWNLOAD,LIST"
	if t.Way == "push" {
		active, passive, role, activities = t.from, part, "Destination", "MANAGE,UPLOAD,DELETE,LIST"
	}
	header := http.Header{
		role:         {webAddress(passive.url).String()},
		"Credential": {"none"}, // without this header, a dCache server asks for a delegated certificate
		// The mover compares the copy with the catalogue anyway. If this header is true, dCache fails when the
		// other storage has no checksums.
		"RequireChecksumVerification": {"false"},
	}
	if t.Way == "push" {
		// A plain WebDAV server would treat this request as a copy on its own disk. RFC 4918 does not allow such
		// a copy with Depth 1, so this header makes that server refuse. Servers that support push ignore the
		// header.
		header.Set("Depth", "1")
	} else if t.to.servers.traitsOf(part.url).mayRedirect() {
		// An XRootD redirector refuses to pull a file while it is still looking up the new file's name. Ask
		// whether the file exists, so that the lookup happens before the COPY.
		_, _ = part.exists(ctx, part.url)
	}
	if credential := passive.delegateAccess(ctx, activities); credential != "" {
		if why := active.whyTokenIsWithheld(webAddress(active.url), webAddress(active.url)); why != "" {
			return errors.New(why)
		}
		// Bypass header.Set, which would change the capitalization of the header's name. XRootD before 5.7.0 needs
		// it unchanged.
		header[transferAuthorization] = []string{"Bearer " + credential}
	}
	response, err := active.sendWithoutBody(ctx, "COPY", active.url, header)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := readMarkers(response.Body, c); err != nil {
		if t.Way == "push" && errors.Is(err, errNoResult) {
			err = errors.Join(err, t.removeLocalCopy(ctx, part))
		}
		return fmt.Errorf("COPY %s: %w", formatURL(active.url), err)
	}
	// Report progress to restart the stall timer, because the server may be slow to compute the checksum next.
	return c.Progress(0)
}

// removeLocalCopy cleans up after a source server that has misread a request to push a file to another server as a
// copy on its own disk. It deletes that stray copy.
func (t *ThirdParty) removeLocalCopy(ctx context.Context, part *webReplica) error {
	local := *t.from.url
	local.Path, local.RawPath = part.url.Path, ""
	if err := (&webReplica{web: t.from.web, url: &local}).removeName(ctx); err != nil {
		return fmt.Errorf("the source may have made the copy on its own disk: %w", err)
	}
	return nil
}

var errNoResult = errors.New("the storage did not say whether the copy succeeded")

// readMarkers reads the progress markers in the response to a COPY until the final success or failure. It calls
// c.Progress only when the byte count grows.
func readMarkers(body io.Reader, c *Content) error {
	last := int64(0)
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		key, value, _ := strings.Cut(strings.TrimSpace(lines.Text()), ":")
		switch strings.ToLower(key) {
		case "success":
			return nil
		case "failure", "failed", "aborted":
			// Cut the server's message at the first "?", because the query of a URL in it may contain an access
			// token.
			reason, _, _ := strings.Cut(strings.TrimSpace(value), "?")
			return fmt.Errorf("the storage could not copy: %.500s", reason)
		case "stripe bytes transferred":
			n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
			if err != nil || n <= last || n > c.Size {
				continue
			}
			if err := c.Progress(n - last); err != nil {
				return err
			}
			last = n
		}
	}
	if err := lines.Err(); err != nil {
		return err
	}
	return errNoResult
}

const (
	// manyFailures is the number of consecutive failures after which a copy mode (pull or push) is skipped. The storages
	// may not support it or may not reach each other, which takes them a minute to find out.
	manyFailures = 3
	// failureBackoff is the time for which a failing copy mode (pull or push) is skipped.
	failureBackoff = 10 * time.Minute
)

// wayFailures counts consecutive failures by route, which is a kind of operation together with its servers: for
// example, pull copies between two given servers, or renames on one server. It is safe for concurrent use.
type wayFailures struct {
	mu    sync.Mutex
	count map[string]int
	last  map[string]time.Time
}

func (f *wayFailures) isBackingOff(route string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count[route] >= manyFailures && time.Since(f.last[route]) < failureBackoff
}

// noteResult records the result of an attempt on a route, and returns the route's number of consecutive failures.
func (f *wayFailures) noteResult(route string, err error) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.count, route)
		delete(f.last, route)
		return 0
	}
	if f.count == nil {
		f.count, f.last = map[string]int{}, map[string]time.Time{}
	}
	f.count[route]++
	f.last[route] = time.Now()
	return f.count[route]
}
