package plainhttp

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"golang.org/x/net/http/httpguts"
)

// errNotPlain is returned for a request that the server must answer.
var errNotPlain = errors.New("not a plain request")

// missing is the part of a request that has not come yet.
type missing int

const (
	missingHead missing = iota
	missingBody
)

// head is the header of an earlier request. Most clients send the same one again and again, so it is
// parsed once.
type head struct {
	text    string // from the end of the request line to the empty line
	request *http.Request
}

// maxKnown is the size of the largest header that is remembered, with its request line.
const maxKnown = 2 << 10

// heads are the last headers of a connection.
type heads struct {
	known [2]head // one for reads, one for writes
	next  int
}

var (
	lineEnd = []byte("\r\n")
	headEnd = []byte("\r\n\r\n")
)

// parse returns the request at the beginning of the buffer, or what is missing of it.
func (c *conn) parse() (*http.Request, missing, error) {
	in := c.unused()
	line, rest, whole := bytes.Cut(in, lineEnd)
	if !whole {
		return nil, missingHead, refuseIf(bytes.IndexByte(in, '\n') >= 0)
	}
	method, target := splitLine(line)
	if method == "" {
		return nil, missingHead, errNotPlain
	}
	known := c.heads.find(rest)
	if known == nil {
		end := bytes.Index(in, headEnd)
		if end < 0 {
			return nil, missingHead, refuseIf(hasBareNewline(rest))
		}
		if most := c.server.MaxHeaderBytes; most > 0 && end > most {
			return nil, missingHead, errNotPlain
		}
		if known = c.heads.learn(in[:end+len(headEnd)], len(line)+len(lineEnd)); known == nil {
			return nil, missingHead, errNotPlain
		}
	}
	rest = rest[len(known.text):]
	length := int(known.request.ContentLength)
	if len(rest) < length {
		return nil, missingBody, refuseIf(len(in)-len(rest)+length > maxPlain)
	}
	uri := string(target)
	address, err := parseTarget(uri)
	if err != nil {
		return nil, missingHead, errNotPlain
	}
	var ctx context.Context
	ctx, c.cancel = context.WithCancel(c.values)
	r := known.request.WithContext(ctx)
	r.Method, r.RequestURI, r.URL, r.RemoteAddr, r.TLS, r.Body = method, uri, address, c.remote, c.tls, http.NoBody
	if length > 0 {
		c.body.Reset(rest[:length])
		r.Body = &c.body
	}
	c.from, c.posted = c.to-len(rest)+length, method == http.MethodPost
	return r, 0, nil
}

// parseTarget is url.ParseRequestURI, with a shortcut for a path that needs no escapes.
func parseTarget(uri string) (*url.URL, error) {
	for i := range len(uri) {
		c := uri[i]
		plain := 'a' <= c|0x20 && c|0x20 <= 'z' || '-' <= c && c <= '9' || c == '_' // from - to 9 are also . and /
		if !plain {
			return url.ParseRequestURI(uri)
		}
	}
	if uri == "" || uri[0] != '/' {
		return url.ParseRequestURI(uri)
	}
	return &url.URL{Path: uri}, nil
}

// unused returns the part of the buffer that no request has used. Old clients send an empty line after
// the body of a POST, which net/http permits.
func (c *conn) unused() []byte {
	in := c.buffer[c.from:c.to]
	for n := 0; c.posted && n < 4 && len(in) > 0 && (in[0] == '\r' || in[0] == '\n'); n++ {
		in = in[1:]
	}
	return in
}

func refuseIf(refused bool) error {
	if refused {
		return errNotPlain
	}
	return nil
}

// splitLine returns the method and the target of a request line, "" if a request with it is not plain.
func splitLine(line []byte) (method string, target []byte) {
	name, target, _ := bytes.Cut(line, []byte(" "))
	target, version := bytes.CutSuffix(target, []byte(" HTTP/1.1"))
	if !version || len(target) == 0 || target[0] != '/' {
		return "", nil
	}
	for _, b := range target {
		if b <= ' ' || b > '~' {
			return "", nil
		}
	}
	switch string(name) {
	case http.MethodGet:
		return http.MethodGet, target
	case http.MethodPost:
		return http.MethodPost, target
	case http.MethodPut:
		return http.MethodPut, target
	case http.MethodDelete:
		return http.MethodDelete, target
	}
	return "", nil
}

// hasBareNewline reports whether a line ends without a carriage return, which net/http permits.
func hasBareNewline(text []byte) bool {
	return bytes.Count(text, []byte("\n")) != bytes.Count(text, lineEnd)
}

// find returns the head with which text begins, nil if it is not known.
func (h *heads) find(text []byte) *head {
	for i := range h.known {
		known := &h.known[i]
		if n := len(known.text); n > 0 && len(text) >= n && string(text[:n]) == known.text {
			return known
		}
	}
	return nil
}

var readers = sync.Pool{New: func() any { return bufio.NewReader(nil) }}

// learn parses the head of a request, whose first line ends at line. It returns nil if requests with
// that head are not plain.
func (h *heads) learn(text []byte, line int) *head {
	if hasBareNewline(text) {
		return nil
	}
	reader := readers.Get().(*bufio.Reader)
	defer readers.Put(reader)
	reader.Reset(bytes.NewReader(text))
	r, err := http.ReadRequest(reader)
	if err != nil || reader.Buffered() > 0 || !isPlain(r) {
		return nil
	}
	r.Body = nil // which reads from the reader
	if len(text) > maxKnown {
		return &head{text: string(text[line:]), request: r}
	}
	h.next = (h.next + 1) % len(h.known)
	known := &h.known[h.next]
	*known = head{text: string(text[line:]), request: r}
	return known
}

// isPlain reports whether requests with this header are plain, and would pass the checks of
// http.Server.
func isPlain(r *http.Request) bool {
	if r.Close || len(r.TransferEncoding) > 0 || len(r.Trailer) > 0 || r.ContentLength > maxPlain || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return false
	}
	for name, values := range r.Header {
		switch name {
		case "Expect", "Upgrade":
			return false
		case "Connection":
			if len(values) > 1 || !strings.EqualFold(values[0], "keep-alive") {
				return false
			}
		}
		if !httpguts.ValidHeaderFieldName(name) {
			return false
		}
		for _, value := range values {
			if !httpguts.ValidHeaderFieldValue(value) {
				return false
			}
		}
	}
	return true
}

// body is the body of a plain request, all of which has come.
type body struct{ bytes.Reader }

// Close implements io.Closer.
func (b *body) Close() error { return nil }
