package plainhttp

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"golang.org/x/net/http/httpguts"
)

// errNotPlain is returned for a request that this package's fast path cannot handle, so that net/http must serve it.
var errNotPlain = errors.New("not a plain request")

// missing names the part of a request that has not arrived yet.
type missing int

const (
	missingHead missing = iota
	missingBody
)

// head is the parsed header of an earlier request. Most clients repeat the same header, so it is parsed only once.
type head struct {
	text    string // raw header lines, from the end of the request line to the empty line that ends them
	request *http.Request
}

// maxKnown and maxKnownLines bound the bytes and the lines of an HTTP request header, including its request line, that
// a connection caches in parsed form. A parsed line takes about 100 bytes, however short it is.
const maxKnown, maxKnownLines = 2 << 10, 40

// heads caches the last two distinct HTTP request headers of a connection in parsed form, so that a client that
// repeats its header is served without parsing it again.
type heads struct {
	known [2]head // usually the header of the client's read requests and that of its write requests
	next  int
}

var (
	lineEnd = []byte("\r\n")
	headEnd = []byte("\r\n\r\n")
)

// parseRequest returns the request at the start of the buffer. If the request is incomplete, it returns
// nil and the missing part.
func (c *conn) parseRequest() (*http.Request, missing, error) {
	in := c.unparsedBytes()
	line, rest, whole := bytes.Cut(in, lineEnd)
	if !whole {
		return nil, missingHead, refuseIf(bytes.IndexByte(in, '\n') >= 0)
	}
	method, target := splitLine(line)
	if method == "" {
		return nil, missingHead, errNotPlain
	}
	known := c.heads.findHead(rest)
	if known == nil {
		end := bytes.Index(in, headEnd)
		if end < 0 {
			return nil, missingHead, refuseIf(hasBareNewline(rest))
		}
		if most := c.server.MaxHeaderBytes; most > 0 && end > most {
			return nil, missingHead, errNotPlain
		}
		if known = c.heads.parseHead(in[:end+len(headEnd)], len(line)+len(lineEnd)); known == nil {
			return nil, missingHead, errNotPlain
		}
	}
	rest = rest[len(known.text):]
	length := int(known.request.ContentLength)
	if len(rest) < length {
		return nil, missingBody, refuseIf(len(in)-len(rest)+length > MaxRequest)
	}
	uri := string(target)
	address, err := parseTarget(uri)
	if err != nil {
		return nil, missingHead, errNotPlain
	}
	var ctx context.Context
	ctx, c.cancel = context.WithCancel(c.baseContext)
	r := known.request.WithContext(ctx)
	r.Method, r.RequestURI, r.URL, r.RemoteAddr, r.TLS, r.Body = method, uri, address, c.remote, c.tls, http.NoBody
	if length > 0 {
		c.body.rest = rest[:length]
		r.Body = &c.body
	}
	c.from, c.posted = c.to-len(rest)+length, method == http.MethodPost
	return r, 0, nil
}

// parseTarget is url.ParseRequestURI, with a shortcut for a path that needs no escapes.
func parseTarget(uri string) (*url.URL, error) {
	for i := range len(uri) {
		c := uri[i]
		plain := 'a' <= c|0x20 && c|0x20 <= 'z' || '-' <= c && c <= '9' || c == '_' // the range from - to 9 includes . and /
		if !plain {
			return url.ParseRequestURI(uri)
		}
	}
	if uri == "" || uri[0] != '/' {
		return url.ParseRequestURI(uri)
	}
	return &url.URL{Path: uri}, nil
}

// unparsedBytes returns the bytes in the connection's read buffer that follow the last parsed request. It skips the
// empty line that old clients send after the body of a POST, as net/http does.
func (c *conn) unparsedBytes() []byte {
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

// splitLine returns the method and the target of a request line. The method is "" if net/http must serve the request.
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

// findHead returns the cached, parsed HTTP header whose raw bytes are a prefix of text, or nil if there is none.
func (h *heads) findHead(text []byte) *head {
	for i := range h.known {
		known := &h.known[i]
		if n := len(known.text); n > 0 && len(text) >= n && string(text[:n]) == known.text {
			return known
		}
	}
	return nil
}

var readers = sync.Pool{New: func() any { return bufio.NewReader(nil) }}

// parseHead parses and caches the HTTP header in text, which begins with a request line of line bytes. It returns
// nil if this package's fast path cannot handle such a header, so that net/http must serve the request.
func (h *heads) parseHead(text []byte, line int) *head {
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
	// Drop the body, because it reads from a buffered reader that returns to a pool and is reused.
	r.Body = nil
	if len(text) > maxKnown || bytes.Count(text, lineEnd) > maxKnownLines {
		return &head{text: string(text[line:]), request: r}
	}
	h.next = (h.next + 1) % len(h.known)
	known := &h.known[h.next]
	*known = head{text: string(text[line:]), request: r}
	return known
}

// isPlain reports whether this package can serve requests with this header itself, and http.Server would accept them.
func isPlain(r *http.Request) bool {
	if r.Close || len(r.TransferEncoding) > 0 || len(r.Trailer) > 0 || r.ContentLength > MaxRequest || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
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

// body is a request body that is completely in the connection's buffer.
type body struct{ rest []byte }

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if len(b.rest) == 0 {
		return 0, io.EOF
	}

	n := copy(p, b.rest)
	if b.rest = b.rest[n:]; len(b.rest) == 0 {
		b.rest = nil // even an empty slice keeps its array in memory
	}
	return n, nil
}

// Close implements io.Closer.
func (b *body) Close() error { return nil }
