package console

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// call is a request to the API. Pages list their calls, so that users can repeat them with curl.
type call struct {
	Method, Path string
	// Body is the request body as JSON, or "" if there is none.
	Body string
}

// callTimeout bounds one request to the API.
const callTimeout = 20 * time.Second

// The headers and the cookie of the API that the console uses.
const (
	headerToken   = "X-Rucio-Auth-Token"
	headerAccount = "X-Rucio-Account"
	headerNext    = "X-Dapple-Next"
	headerLevel   = "X-Dapple-Consistency"
	// sessionCookie holds the log index of the browser's last write, for the consistency level session.
	sessionCookie = "dapple-session"
)

// apiTransport is the http.RoundTripper that passes a client's requests to the API in this process, on behalf of one
// page. It takes only the method, the path and the body from the client. The token, the address and the consistency
// are the browser's, and a write has no idempotency key, because it is sent once.
type apiTransport struct {
	page *page
	// isShown adds the requests to those that the page lists.
	isShown bool
	// header holds further headers of the requests.
	header http.Header
	// tail is the number of lines to keep from the end of a long response. 0 keeps all lines.
	tail int
	// answered holds the headers of the last response, which package client does not return.
	answered http.Header
}

// newClient returns a client that sends each request once, through t.
func (t *apiTransport) newClient() *client.Client {
	// New refuses only a malformed URL. A client needs a token, but a login has none yet.
	api, _ := client.New(client.Config{URLs: []string{"http://api"}, Transport: t, Token: "unused", Attempts: 1})
	return api
}

// RoundTrip implements http.RoundTripper. It returns once the API has written the whole response.
func (t *apiTransport) RoundTrip(out *http.Request) (*http.Response, error) {
	p := t.page
	c, err := callOf(out)
	if err != nil {
		return nil, err
	}
	if t.isShown {
		p.Calls = append(p.Calls, c)
	}

	// The request's own context may have a trace of the client, which must not follow the API's requests to others.
	ctx, cancel := context.WithTimeout(p.ctx(), callTimeout)
	defer cancel()
	r, err := p.newAPIRequest(ctx, c)
	if err != nil {
		return nil, err
	}
	maps.Copy(r.Header, t.header)

	got := &apiResponse{header: http.Header{}, tail: t.tail}
	if !serveAPI(p.console.API, got, r) {
		return nil, refuse(http.StatusBadGateway, "the response of the API was interrupted; try again")
	}
	t.answered = got.header
	for _, cookie := range got.header.Values("Set-Cookie") {
		p.w.Header().Add("Set-Cookie", cookie) // the session cookie lets this browser read its own writes
	}
	return p.responseTo(out, got), nil
}

// callOf reads and closes the body of a client's request.
func callOf(out *http.Request) (call, error) {
	defer out.Body.Close()
	body, err := io.ReadAll(out.Body)
	return call{Method: out.Method, Path: out.URL.RequestURI(), Body: string(body)}, err
}

// responseTo converts a response of the API for the client. The body of a success passes the heap's gate.
func (p *page) responseTo(out *http.Request, got *apiResponse) *http.Response {
	status := cmp.Or(got.status, http.StatusOK)
	if status == http.StatusUnauthorized && p.Account != "" {
		status = http.StatusForbidden // the token is valid, but Rucio's status for a denied action is 401
	}
	got.header.Del("Location") // the client would follow a redirect with a second request

	var body io.Reader = &got.body
	if status < http.StatusMultipleChoices {
		body = weighedReader{p, body}
	}
	return &http.Response{StatusCode: status, Header: got.header, Body: io.NopCloser(body), ContentLength: -1, Request: out}
}

// forwardedHeaders are the headers of the browser or its proxies that are passed to the API unchanged.
// The API decides which proxies it trusts.
var forwardedHeaders = [...]string{
	"X-Forwarded-For", "X-Forwarded-Proto", headerCertificate, "X-Ssl-Client-S-Dn", "User-Agent", "X-Request-Id", "Traceparent",
}

// headerCertificate is the header in which a proxy reports whether it verified the browser's certificate.
const headerCertificate = "X-Ssl-Client-Verify"

// newAPIRequest builds a request to the API that has the browser's address, certificate and token.
func (p *page) newAPIRequest(ctx context.Context, c call) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, c.Method, c.Path, strings.NewReader(c.Body))
	if err != nil {
		return nil, err
	}
	r.RequestURI, r.Host, r.RemoteAddr, r.TLS = c.Path, p.r.Host, p.r.RemoteAddr, p.r.TLS
	if c.Body == "" {
		r.Body = http.NoBody
	} else {
		r.Header.Set("Content-Type", "application/json")
	}
	for _, name := range forwardedHeaders {
		if values := p.r.Header.Values(name); len(values) > 0 {
			r.Header[name] = values
		}
	}
	if cookie, err := p.r.Cookie(sessionCookie); err == nil {
		r.Header.Set("Cookie", cookie.Name+"="+cookie.Value)
	}
	if p.showsCluster() {
		r.Header.Set(headerLevel, string(client.Session))
	}
	if p.ShowsOldData() {
		r.Header.Set(headerLevel, string(client.Local))
	}
	if p.token != "" {
		r.Header.Set(headerToken, p.token)
	}
	return r, nil
}

// showsCluster reports whether the page shows the state of the cluster. Operators need these pages most when no
// leader responds, so their reads do not wait for one.
func (p *page) showsCluster() bool {
	path := p.r.URL.Path
	return path == Root || path == Root+"samples" || path == Root+"settings" || path == Root+"top"
}

// serveAPI runs the API's handler. It returns false if the handler aborted the response.
func serveAPI(api http.Handler, w http.ResponseWriter, r *http.Request) (whole bool) {
	defer func() {
		cause := recover()
		if err, _ := cause.(error); cause != nil && !errors.Is(err, http.ErrAbortHandler) {
			panic(cause)
		}
	}()
	api.ServeHTTP(w, r)
	return true
}
