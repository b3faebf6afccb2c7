package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/node/console/form"
)

// call is a request to the API. Pages list their calls, so that users can repeat them with curl.
type call struct {
	Method, Path string
	// Body is the request body as JSON, or "" if there is none.
	Body string
}

// apiError is an error response of the API, or an error of the console that has an HTTP status.
type apiError struct {
	Status  int
	Class   string `json:"ExceptionClass"`
	Message string `json:"ExceptionMessage"`
	header  http.Header
}

func (e *apiError) Error() string { return cmp.Or(e.Message, http.StatusText(e.Status)) }

// statusOf returns the HTTP status for an error of a page.
func statusOf(err error) int {
	if answered, ok := errors.AsType[*apiError](err); ok {
		return answered.Status
	}
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return http.StatusRequestEntityTooLarge
	}
	return http.StatusInternalServerError
}

// apiResponse is an http.ResponseWriter that buffers a response of the API.
type apiResponse struct {
	status int
	header http.Header
	body   bytes.Buffer
	// tail is the number of lines to keep from the end of a long response, whose start is dropped. 0 keeps all lines.
	tail int
	// page is the page that decodes the response, or nil.
	page *page
}

// maxResponse bounds the size of a response in bytes. Lists come in pages, which are much smaller.
const maxResponse = 16 << 20

var errLongResponse = fmt.Errorf("the response is too long: the limit is %d MiB", maxResponse>>20)

func (a *apiResponse) Header() http.Header { return a.header }

func (a *apiResponse) WriteHeader(status int) { a.status = cmp.Or(a.status, status) }

func (a *apiResponse) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	if a.body.Len()+len(b) > maxResponse/2 && a.tail > 0 {
		a.keepTail()
	}
	if a.body.Len()+len(b) > maxResponse {
		return 0, errLongResponse
	}
	return a.body.Write(b)
}

// newDecoder returns a JSON decoder of the body. A number of unknown type stays a json.Number, because
// a float64 would lose digits of users' values.
func (a *apiResponse) newDecoder() *json.Decoder {
	decoder := json.NewDecoder(weighedReader{a.page, bytes.NewReader(a.body.Bytes())})
	decoder.UseNumber()
	return decoder
}

func decodeResponse(got *apiResponse, into any) error { return got.newDecoder().Decode(into) }

// keepTail drops all but the last a.tail lines of the body.
func (a *apiResponse) keepTail() {
	held := a.body.Bytes()
	at := len(held)
	for range a.tail + 1 {
		if at = bytes.LastIndexByte(held[:at], '\n'); at < 0 {
			return
		}
	}
	a.body.Next(at + 1)
}

// callTimeout bounds one request to the API.
const callTimeout = 20 * time.Second

// The headers and the cookie of the API that the console uses.
const (
	headerToken   = "X-Rucio-Auth-Token"
	headerAccount = "X-Rucio-Account"
	headerNext    = "X-Dapple-Next"
	headerLevel   = "X-Dapple-Consistency"
	sessionCookie = "dapple-session"
)

// callAndRecord sends a request to the API with the user's token, and records it in p.Calls. An error
// response is returned as an *apiError.
func (p *page) callAndRecord(method, path string, body any) (*apiResponse, error) {
	noted, err := newCall(method, path, body)
	if err != nil {
		return nil, err
	}
	p.Calls = append(p.Calls, noted)
	return p.callAPI(noted, nil)
}

// newCall returns an API request with body encoded as JSON. If body is nil, the request has no body.
func newCall(method, path string, body any) (call, error) {
	if body == nil {
		return call{Method: method, Path: path}, nil
	}
	text, err := json.Marshal(body)
	return call{Method: method, Path: path, Body: string(text)}, err
}

// getTail reads a long list from the API. It keeps at least the given number of lines from the end, and may drop the rest.
func (p *page) getTail(path string, lines int) (*apiResponse, error) {
	return p.callAPIInto(&apiResponse{header: http.Header{}, tail: lines}, call{Method: http.MethodGet, Path: path}, nil)
}

// callAPI sends a request to the API without adding it to the list of API calls that the page shows to the user.
func (p *page) callAPI(c call, header http.Header) (*apiResponse, error) {
	return p.callAPIInto(&apiResponse{header: http.Header{}}, c, header)
}

func (p *page) callAPIInto(got *apiResponse, c call, header http.Header) (*apiResponse, error) {
	got.page = p
	ctx, cancel := context.WithTimeout(p.r.Context(), callTimeout)
	defer cancel()
	r, err := p.newAPIRequest(ctx, c, header)
	if err != nil {
		return nil, err
	}
	if !serveAPI(p.console.API, got, r) {
		return nil, &apiError{Status: http.StatusBadGateway, Message: "the response of the API was interrupted; try again"}
	}
	for _, cookie := range got.header.Values("Set-Cookie") {
		p.w.Header().Add("Set-Cookie", cookie) // the session cookie lets this browser read its own writes
	}
	if got.status >= http.StatusMultipleChoices || got.status == http.StatusPartialContent {
		failure := &apiError{header: got.header}
		_ = json.Unmarshal(got.body.Bytes(), failure) // the status is enough if the body is not JSON
		failure.Status = got.status
		if got.status == http.StatusUnauthorized && p.Account != "" {
			failure.Status = http.StatusForbidden // the token is valid, but Rucio's status for a denied action is 401
		}
		return nil, failure
	}
	return got, nil
}

// forwardedHeaders are the headers of the browser or its proxies that are passed to the API unchanged.
// The API decides which proxies it trusts.
var forwardedHeaders = [...]string{
	"X-Forwarded-For", "X-Forwarded-Proto", headerCertificate, "X-Ssl-Client-S-Dn", "User-Agent", "X-Request-Id", "Traceparent",
}

// headerCertificate is the header in which a proxy reports whether it verified the browser's certificate.
const headerCertificate = "X-Ssl-Client-Verify"

// newAPIRequest builds a request to the API that has the browser's address, certificate and token.
func (p *page) newAPIRequest(ctx context.Context, c call, header http.Header) (*http.Request, error) {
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
		r.Header.Set(headerLevel, "session")
	}
	if p.token != "" {
		r.Header.Set(headerToken, p.token)
	}
	for name, values := range header {
		r.Header[name] = values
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

// searchTime is the time limit for the slow searches of a page. It is a variable so that tests can raise it on
// busy machines.
var searchTime = 150 * time.Millisecond

const (
	// fullSearchTime is the time limit for a page's slow searches if the user asks for the complete result.
	fullSearchTime = 15 * time.Second
	// queryWhole is the query parameter by which the user asks for the complete result of a slow search, which
	// then gets a longer time limit.
	queryWhole = "whole"
)

// searchTimeout returns the time limit for this page's slow searches.
func (p *page) searchTimeout() time.Duration {
	if p.Query(queryWhole) != "" {
		return fullSearchTime
	}
	return searchTime
}

// Whole returns the URL that reloads this page with the longer search time limit, or "" if the page already uses it.
func (p *page) Whole() string {
	if p.Query(queryWhole) != "" {
		return ""
	}
	query := p.r.URL.Query()
	query.Set(queryWhole, "true")
	return p.r.URL.EscapedPath() + "?" + query.Encode()
}

// withTimeout runs search with a time limit on its API calls. partial is true if the time ran out.
func (p *page) withTimeout(limit time.Duration, search func() error) (partial bool, err error) {
	whole := p.r
	ctx, cancel := context.WithTimeout(whole.Context(), limit)
	defer cancel()
	p.r = whole.WithContext(ctx)
	defer func() { p.r = whole }()
	err = search()
	if err != nil && ctx.Err() != nil && whole.Context().Err() == nil {
		return true, nil
	}
	return false, err
}

// getJSON reads one JSON value from the API.
func getJSON[T any](p *page, path string) (value T, err error) {
	got, err := p.callAndRecord(http.MethodGet, path, nil)
	if err != nil {
		return value, err
	}
	if err := decodeResponse(got, &value); err != nil {
		return value, fmt.Errorf("%s: %w", path, err)
	}
	return value, nil
}

// listSize is the number of lines on one page of a list.
const listSize = 100

// list is one page of a long list.
type list[T any] struct {
	Items []T
	// Next is the URL of the next page, or "" on the last page.
	Next string
}

// getList reads the page of a list that the browser's parameter "after" selects.
func getList[T any](p *page, path string, query url.Values) (list[T], error) {
	asked := url.Values{"page_size": {strconv.Itoa(listSize)}}
	if after := p.r.URL.Query().Get("after"); after != "" {
		asked.Set("after", after)
	}
	items, next, err := readList[T](p, path, query, asked)
	if next != "" {
		here := p.r.URL.Query()
		here.Set("after", next)
		next = "?" + here.Encode()
	}
	return list[T]{items, next}, err
}

// getAll reads the first 1,000 items of a list. Use it for lists that are expected to be short.
func getAll[T any](p *page, path string, query url.Values) ([]T, error) {
	items, _, err := readList[T](p, path, query, url.Values{"page_size": {"1000"}})
	return items, err
}

func readList[T any](p *page, path string, queries ...url.Values) (items []T, next string, err error) {
	all := url.Values{}
	for _, query := range queries {
		for key, values := range query {
			all[key] = values
		}
	}
	got, err := p.callAndRecord(http.MethodGet, path+"?"+all.Encode(), nil)
	if err != nil {
		return nil, "", err
	}
	if items, err = decodeLines[T](got); err != nil {
		return nil, "", fmt.Errorf("%s: %w", path, err)
	}
	return items, got.header.Get(headerNext), nil
}

// decodeLines decodes a response that has one JSON value per line, or one JSON array.
func decodeLines[T any](got *apiResponse) (items []T, err error) {
	if bytes.HasPrefix(bytes.TrimSpace(got.body.Bytes()), []byte("[")) {
		err = decodeResponse(got, &items)
		return items, err
	}
	decoder := got.newDecoder()
	for {
		var item T
		switch err := decoder.Decode(&item); {
		case errors.Is(err, io.EOF):
			return items, nil
		case err != nil:
			return nil, err
		}
		items = append(items, item)
	}
}

// apiPath joins the parts of a path of the API.
func apiPath(parts ...string) string { return form.Path(parts...) }
