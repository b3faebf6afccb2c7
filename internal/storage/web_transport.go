package storage

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// lookupTimeout is the maximum time that an upload waits for 100 Continue or a redirect before it sends the file's
// content. An XRootD redirector, which assigns requests to data servers, first asks all of them whether they have
// the file. For a new file, that takes 5 seconds by default.
const lookupTimeout = 30 * time.Second

// serverTraits records the properties of one server, as learned from its responses.
type serverTraits struct {
	heard     atomic.Bool // the server has responded to at least one request
	xrootd    atomic.Bool
	redirects atomic.Bool // the server has redirected a request to another server
	stores    atomic.Bool // the server has executed a PUT, MOVE or DELETE itself, without redirecting it
}

// mayRedirect reports whether the server may redirect requests to another server. That is the case if it has done
// so before, or if it runs XRootD and has not yet written, renamed or deleted a file itself.
func (s *serverTraits) mayRedirect() bool {
	return s.redirects.Load() || s.xrootd.Load() && !s.stores.Load()
}

// webTransport adapts requests and responses to what it has learned about each server. It is safe
// for concurrent use.
type webTransport struct {
	pooled http.RoundTripper
	// single is a transport that uses each connection only once, for two reasons. XRootD up to 5.7.0 closes the
	// connection after a redirect, although it says Keep-Alive. And if a server responds before 100 Continue,
	// net/http skips sending the request body only on a connection that will be closed.
	single  http.RoundTripper
	servers sync.Map // *serverTraits by host and port
}

func newWebTransport(pooled http.RoundTripper) *webTransport {
	if pooled == nil {
		pooled = http.DefaultTransport
	}
	t := &webTransport{pooled: pooled, single: pooled}
	useOnce := func(single *http.Transport) {
		single.DisableKeepAlives, single.ExpectContinueTimeout = true, lookupTimeout
	}
	if single, known := certfiles.CloneTransport(pooled, useOnce); known {
		t.single = single
	}
	return t
}

func (t *webTransport) traitsOf(u *url.URL) *serverTraits {
	traits, known := t.servers.Load(u.Host)
	if !known {
		traits, _ = t.servers.LoadOrStore(u.Host, new(serverTraits))
	}
	return traits.(*serverTraits)
}

// RoundTrip implements http.RoundTripper.
func (t *webTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	server, by := t.traitsOf(request.URL), t.pooled
	if server.mayRedirect() {
		by = t.single
	}
	response, err := t.sendRetrying(by, request)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(strings.ToLower(response.Header.Get("Server")), "xrootd") {
		server.xrootd.Store(true)
	}
	switch method := request.Method; response.StatusCode / 100 {
	case 2:
		if method == http.MethodPut || method == http.MethodDelete || method == "MOVE" {
			server.stores.Store(true)
		}
	case 3:
		anySlashes := isChangingMethod(method) || server.xrootd.Load()
		if location, elsewhere := redirectTarget(request.URL, response.Header.Get("Location"), anySlashes); elsewhere {
			response.Header.Set("Location", location)
			server.redirects.Store(true)
		}
	}
	server.heard.Store(true)
	return response, nil
}

var (
	absoluteURL = regexp.MustCompile(`(?s)^(https?://([^/?#]+))(/.*)$`)
	slashes     = regexp.MustCompile(`//+`)
)

// redirectTarget reports whether a redirect's location names another server. If the location repeats the requested
// path, corrected has that path properly escaped: XRootD up to 5.8.1 escapes nothing, so the name "a#1" would be read
// as "a". With anySlashes, paths also match if they differ in repeated slashes.
func redirectTarget(asked *url.URL, location string, anySlashes bool) (corrected string, elsewhere bool) {
	parts := absoluteURL.FindStringSubmatch(location)
	if parts == nil || parts[2] == asked.Host {
		return location, false
	}
	same := func(a, b string) bool {
		return a == b || anySlashes && slashes.ReplaceAllString(a, "/") == slashes.ReplaceAllString(b, "/")
	}
	rest := parts[3]
	// Find where the path ends and the query begins. XRootD does not escape a ? in the path, so try each ? in turn.
	for end := range len(rest) + 1 {
		if (end == len(rest) || rest[end] == '?') && (same(rest[:end], asked.Path) || same(rest[:end], asked.EscapedPath())) {
			return parts[1] + asked.EscapedPath() + rest[end:], true
		}
	}
	return location, true
}

// isChangingMethod reports whether a request with this method may change something at the storage.
func isChangingMethod(method string) bool {
	return method != http.MethodGet && method != http.MethodHead && method != http.MethodOptions && method != "PROPFIND"
}
