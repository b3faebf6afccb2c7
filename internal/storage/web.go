package storage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// WebAccess configures access to storage by HTTP and WebDAV. The zero value uses http.DefaultClient and no token.
type WebAccess struct {
	HTTP *http.Client
	// Token returns a host's own bearer token, or "" if it has none. Token("") returns the default token, if any. After a
	// redirect, a server gets its own token if it has one. Otherwise it gets the first server's token only if it is the
	// same host or is in TokenHosts, which lists hosts and domains. If Token fails, no token is sent.
	Token      func(host string) (string, error)
	TokenHosts []string
	// PlainToken also sends tokens and passwords over http://, where others can read them. To localhost they are always
	// sent.
	PlainToken bool
	// Password returns USER:PASSWORD for a server, or "" if none is configured. server is HOST if the port is the
	// default of the URL's scheme, and otherwise HOST:PORT. The password is sent instead of a token, and only to
	// that server, even after a redirect.
	Password func(server string) (string, error)
}

// web sends requests to storage that speaks HTTP and WebDAV: XRootD, dCache, StoRM, EOS, Apache and others. It
// is safe for concurrent use.
type web struct {
	access   WebAccess
	http     http.Client
	servers  *webTransport
	failures wayFailures
}

func newWeb(access WebAccess) *web {
	if access.HTTP == nil {
		access.HTTP = http.DefaultClient
	}
	w := &web{access: access, http: *access.HTTP, servers: newWebTransport(access.HTTP.Transport)}
	w.http.Transport, w.http.CheckRedirect = w.servers, w.checkRedirect
	return w
}

// webAddress returns the URL at which HTTP finds a file or folder: dav is http, and davs is https.
func webAddress(u *url.URL) *url.URL {
	address := *u
	switch u.Scheme {
	case "dav":
		address.Scheme = "http"
	case "davs":
		address.Scheme = "https"
	}
	return &address
}

// formatURL formats a URL for messages. It omits the password, and the query, which contains tokens after redirects.
func formatURL(u *url.URL) string {
	short := *u
	short.RawQuery, short.ForceQuery, short.Fragment, short.RawFragment = "", false, "", ""
	return short.Redacted()
}

// withoutQueries removes the query strings, which may contain tokens, from the URLs in an error of net/http.
func withoutQueries(err error) error {
	failed, ok := errors.AsType[*url.Error](err)
	if !ok {
		return err
	}
	if end := strings.IndexAny(failed.URL, "?#"); end >= 0 {
		failed.URL = failed.URL[:end]
	}
	// The inner error may quote a malformed redirect location, including its query.
	if text := failed.Err.Error(); strings.ContainsAny(text, "?#") {
		failed.Err = errors.New(text[:strings.IndexAny(text, "?#")] + "...")
	}
	return err
}

// statusError is the error for an HTTP response that is no success.
type statusError struct {
	method string
	// asked is the URL of the request. from is the URL that responded, after any redirects.
	asked, from *url.URL
	status      string
	code        int
	// hint says more about the cause, or is empty.
	hint string
}

func (e *statusError) Error() string {
	text := fmt.Sprintf("%s %s: %s", e.method, formatURL(e.asked), e.status)
	if e.hint != "" {
		text += " (" + e.hint + ")"
	}
	return text
}

// hasWebStatus reports whether an error is an HTTP response with one of the statuses, or with any status if none
// is given.
func hasWebStatus(err error, statuses ...int) bool {
	var answer *statusError
	return errors.As(err, &answer) && (len(statuses) == 0 || slices.Contains(statuses, answer.code))
}

// sendRequest adds credentials to a request, sends it, and returns a successful response. Any other response
// becomes a statusError.
func (w *web) sendRequest(request *http.Request) (*http.Response, error) {
	if request.Header.Get("Accept-Encoding") == "" {
		// Without this header, net/http would decompress a file that is stored compressed, if the server labels it
		// with Content-Encoding: gzip.
		request.Header.Set("Accept-Encoding", "identity")
	}
	if isChangingMethod(request.Method) {
		if err := w.learnTraits(request.Context(), request.URL); err != nil {
			return nil, err
		}
	}
	w.addCredentials(request, request.URL)
	response, err := w.http.Do(request)
	if err != nil {
		return nil, withoutQueries(err)
	}
	// Except for PROPFIND, a Multi-Status response lists what has failed (RFC 4918, section 9.6.1).
	if response.StatusCode >= 200 && response.StatusCode <= 299 && (response.StatusCode != http.StatusMultiStatus || request.Method == "PROPFIND") {
		return response, nil
	}
	_ = response.Body.Close()
	return nil, &statusError{request.Method, request.URL, response.Request.URL, response.Status, response.StatusCode, w.explainResponse(request, response)}
}

// learnTraits sends OPTIONS to a server that has never responded to this client, to learn its properties, such as
// whether it runs XRootD. It returns an error only for a timeout. It ignores other errors, because the caller's
// next request reports them.
func (w *web) learnTraits(ctx context.Context, u *url.URL) error {
	if w.servers.traitsOf(u).heard.Load() {
		return nil
	}
	var failed net.Error
	if err := drainResponse(w.sendWithoutBody(ctx, http.MethodOptions, u, nil)); errors.As(err, &failed) && failed.Timeout() {
		return err
	}
	return nil
}

// sendWithoutBody builds a request that has no body, and sends it with sendRequest.
func (w *web) sendWithoutBody(ctx context.Context, method string, u *url.URL, header http.Header) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, webAddress(u).String(), nil)
	if err != nil {
		return nil, err
	}
	if header != nil {
		request.Header = header
	}
	return w.sendRequest(request)
}

const maxRedirects = 10

// checkRedirect is the CheckRedirect of the HTTP client. It refuses redirects that change the method or the name
// of a file that is written, and chooses the credentials for the next server.
func (w *web) checkRedirect(next *http.Request, via []*http.Request) error {
	first := via[0]
	if first.Context().Value(pinnedKey{}) != nil {
		return http.ErrUseLastResponse
	}
	if len(via) >= maxRedirects {
		return fmt.Errorf("redirected %d times, last to %s", len(via), formatURL(next.URL))
	}
	// After status 301, 302 or 303, net/http changes the method to GET, so a DELETE would falsely seem to
	// succeed.
	if next.Method != first.Method {
		return fmt.Errorf("redirected to %s, as only reads can be: the storage may want another login", formatURL(next.URL))
	}
	if isChangingMethod(first.Method) && next.URL.Path != first.URL.Path && (first.Method != "MKCOL" || !samePath(first.URL, next.URL)) {
		return fmt.Errorf("redirected to %s, which is another name: nothing is changed there", formatURL(next.URL))
	}
	if len(first.Header[transferAuthorization]) > 0 { //nolint:staticcheck // XRootD before 5.7 needs this spelling
		if why := w.whyTokenIsWithheld(next.URL, first.URL); why != "" {
			return errors.New(why)
		}
	}
	w.addCredentials(next, first.URL)
	return w.checkTwin(next, first)
}

// explainResponse returns a hint for a response that is no success, such as a missing password, or "".
func (w *web) explainResponse(request *http.Request, response *http.Response) string {
	last := response.Request.URL
	refused := response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden
	if hint := w.passwordHint(last, response.Header.Values("WWW-Authenticate")); refused && hint != "" {
		return hint
	}
	if _, withheld := w.findToken(last, request.URL); refused && withheld != "" {
		return withheld
	}
	if !sameResource(request.URL, last) {
		return "redirected to " + formatURL(last)
	}
	return ""
}

// isAskedServer reports whether a response comes from the server that was asked. A redirect from http to https on one
// host counts as the same server.
func isAskedServer(asked, from *url.URL) bool {
	return asked.Host == from.Host || asked.Scheme == "http" && from.Scheme == "https" && asked.Hostname() == from.Hostname()
}

func samePath(asked, from *url.URL) bool {
	return strings.TrimSuffix(asked.Path, "/") == strings.TrimSuffix(from.Path, "/")
}

// checkPath returns an error if redirects have led a request to another path, such as another file or a login page.
func checkPath(asked *url.URL, response *http.Response) error {
	if last := response.Request.URL; !samePath(asked, last) {
		return fmt.Errorf("redirected to %s, which is another file or a login", formatURL(last))
	}
	return nil
}

func sameResource(asked, from *url.URL) bool {
	return isAskedServer(asked, from) && samePath(asked, from)
}
