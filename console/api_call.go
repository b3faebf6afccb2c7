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

	"github.com/dapple-catalogue/dapple/console/form"
)

// call is a request to the API that a page was made of. The page shows how to repeat it.
type call struct {
	Method, Path string
	// Body is JSON, "" for none.
	Body string
}

// apiError is an answer of the API that is no success.
type apiError struct {
	Status  int
	Class   string `json:"ExceptionClass"`
	Message string `json:"ExceptionMessage"`
	header  http.Header
}

func (e *apiError) Error() string { return cmp.Or(e.Message, http.StatusText(e.Status)) }

// statusOf returns the status that an error of a page answers with.
func statusOf(err error) int {
	var answered *apiError
	if errors.As(err, &answered) {
		return answered.Status
	}
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return http.StatusRequestEntityTooLarge
	}
	return http.StatusInternalServerError
}

// answer holds an answer of the API.
type answer struct {
	status int
	header http.Header
	body   bytes.Buffer
	// tail keeps only about so many last lines of a long answer; 0 keeps all.
	tail int
}

// maxAnswer bounds the size of an answer in bytes. Lists come in pages, which are much smaller.
const maxAnswer = 16 << 20

var errLongAnswer = fmt.Errorf("the response is too long: the limit is %d MiB", maxAnswer>>20)

func (a *answer) Header() http.Header { return a.header }

func (a *answer) WriteHeader(status int) { a.status = cmp.Or(a.status, status) }

func (a *answer) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	if a.body.Len()+len(b) > maxAnswer/2 && a.tail > 0 {
		a.cut()
	}
	if a.body.Len()+len(b) > maxAnswer {
		return 0, errLongAnswer
	}
	return a.body.Write(b)
}

// decoder reads the body. A number of unknown type stays a json.Number, because a float64 would lose digits of users' values.
func (a *answer) decoder() *json.Decoder {
	decoder := json.NewDecoder(bytes.NewReader(a.body.Bytes()))
	decoder.UseNumber()
	return decoder
}

func decode(got *answer, into any) error { return got.decoder().Decode(into) }

// cut drops all but the last lines.
func (a *answer) cut() {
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

// The headers of the API that the console deals with.
const (
	headerToken   = "X-Rucio-Auth-Token"
	headerAccount = "X-Rucio-Account"
	headerNext    = "X-Dapple-Next"
	sessionCookie = "dapple-session"
)

// ask sends a request to the API with the token of the user, and notes it. Anything but a success is
// an *apiError.
func (p *page) ask(method, path string, body any) (*answer, error) {
	noted, err := newCall(method, path, body)
	if err != nil {
		return nil, err
	}
	p.Calls = append(p.Calls, noted)
	return p.send(noted, nil)
}

// newCall returns a request whose body is JSON; nil is no body.
func newCall(method, path string, body any) (call, error) {
	if body == nil {
		return call{Method: method, Path: path}, nil
	}
	text, err := json.Marshal(body)
	return call{Method: method, Path: path, Body: string(text)}, err
}

// askTail reads the last lines of a long list.
func (p *page) askTail(path string, lines int) (*answer, error) {
	return p.sendInto(&answer{header: http.Header{}, tail: lines}, call{Method: http.MethodGet, Path: path}, nil)
}

// send sends a request to the API.
func (p *page) send(c call, header http.Header) (*answer, error) {
	return p.sendInto(&answer{header: http.Header{}}, c, header)
}

func (p *page) sendInto(got *answer, c call, header http.Header) (*answer, error) {
	ctx, cancel := context.WithTimeout(p.r.Context(), callTimeout)
	defer cancel()
	r, err := p.request(ctx, c, header)
	if err != nil {
		return nil, err
	}
	if !serve(p.console.API, got, r) {
		return nil, &apiError{Status: http.StatusBadGateway, Message: "the response of the API was interrupted; try again"}
	}
	for _, cookie := range got.header.Values("Set-Cookie") {
		p.w.Header().Add("Set-Cookie", cookie) // the session, by which this browser reads its own writes
	}
	if got.status >= http.StatusMultipleChoices || got.status == http.StatusPartialContent {
		failure := &apiError{header: got.header}
		_ = json.Unmarshal(got.body.Bytes(), failure) // the status says enough
		failure.Status = got.status
		if got.status == http.StatusUnauthorized && p.Account != "" {
			failure.Status = http.StatusForbidden // the token is good: Rucio says 401 to what an account may not do
		}
		return nil, failure
	}
	return got, nil
}

// forwardedHeaders are those of a browser, or of the proxies before this node, that the API gets as they
// are. It decides which proxies it believes.
var forwardedHeaders = [...]string{
	"X-Forwarded-For", "X-Forwarded-Proto", headerCertificate, "X-Ssl-Client-S-Dn", "User-Agent", "X-Request-Id", "Traceparent",
}

// headerCertificate says whether a proxy has found the certificate of a browser good.
const headerCertificate = "X-Ssl-Client-Verify"

// request makes a request of the browser's to the API: from the same address, and with the same
// certificate.
func (p *page) request(ctx context.Context, c call, header http.Header) (*http.Request, error) {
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
	if p.token != "" {
		r.Header.Set(headerToken, p.token)
	}
	for name, values := range header {
		r.Header[name] = values
	}
	return r, nil
}

// serve runs the API's handler and reports whether the answer is whole.
func serve(api http.Handler, w http.ResponseWriter, r *http.Request) (whole bool) {
	defer func() {
		cause := recover()
		if err, _ := cause.(error); cause != nil && !errors.Is(err, http.ErrAbortHandler) {
			panic(cause)
		}
	}()
	api.ServeHTTP(w, r)
	return true
}

// searchTime is the time limit for the slow searches of a page. Only tests change it, for busy machines.
var searchTime = 150 * time.Millisecond

const (
	// wholeTime replaces searchTime if the user asks for the complete result.
	wholeTime = 15 * time.Second
	// queryWhole asks a page for all, however long that takes.
	queryWhole = "whole"
)

// patience returns how long a page works on what takes long.
func (p *page) patience() time.Duration {
	if p.Query(queryWhole) != "" {
		return wholeTime
	}
	return searchTime
}

// Whole returns the address of the same page with all that there was no time for, "" if this is it.
func (p *page) Whole() string {
	if p.Query(queryWhole) != "" {
		return ""
	}
	query := p.r.URL.Query()
	query.Set(queryWhole, "true")
	return p.r.URL.EscapedPath() + "?" + query.Encode()
}

// within runs a search that asks the API for at most some time. It reports whether the time was too short.
func (p *page) within(limit time.Duration, search func() error) (partial bool, err error) {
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

// get reads one JSON value of the API.
func get[T any](p *page, path string) (value T, err error) {
	got, err := p.ask(http.MethodGet, path, nil)
	if err != nil {
		return value, err
	}
	if err := decode(got, &value); err != nil {
		return value, fmt.Errorf("%s: %w", path, err)
	}
	return value, nil
}

// listSize is the number of lines on one page of a list.
const listSize = 100

// list is a part of a long list.
type list[T any] struct {
	Items []T
	// Next is the address of the page with the next part, "" after the last one.
	Next string
}

// getList reads the part of a list that the browser asks for.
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

// getAll reads a list that is short, up to some lines.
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
	got, err := p.ask(http.MethodGet, path+"?"+all.Encode(), nil)
	if err != nil {
		return nil, "", err
	}
	if items, err = decodeLines[T](got); err != nil {
		return nil, "", fmt.Errorf("%s: %w", path, err)
	}
	return items, got.header.Get(headerNext), nil
}

// decodeLines reads an answer with one JSON value on each line, or with a list of them.
func decodeLines[T any](got *answer) (items []T, err error) {
	if bytes.HasPrefix(bytes.TrimSpace(got.body.Bytes()), []byte("[")) {
		err = decode(got, &items)
		return items, err
	}
	decoder := got.decoder()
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
