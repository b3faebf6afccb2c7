package httpload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/dapple-catalogue/dapple/internal/version"
)

const (
	maxPause     = 30 * time.Second // caps a server's Retry-After
	failurePause = 100 * time.Millisecond
)

// outcome is the result of one request.
type outcome struct {
	status     int           // 0 if there was no response
	err        error         // the response is missing, incomplete or wrong
	retryAfter time.Duration // from the header Retry-After
	text       string        // the start of an unsuccessful response
}

// isRejected reports whether the server responded with 503 and Retry-After.
func (o outcome) isRejected() bool {
	return o.status == http.StatusServiceUnavailable && o.retryAfter > 0
}

func (o outcome) isSuccess() bool { return o.err == nil && o.status >= 200 && o.status < 300 }

// errShort reports a response with a different number of lines than the request expects (Request.Lines).
var errShort = errors.New("the answer has another number of lines")

// errRefused is the error for a response that has a successful HTTP status, but fails the caller's own validation
// (the callback Client.Check).
var errRefused = errors.New("the answer is not a success")

// sender sends the requests of one client to its target, and reuses its memory.
type sender struct {
	client     Client
	connection *connection
	prefix     string // the target's path, which precedes all request paths
	out        fasthttp.Request
	response   fasthttp.Response
	path       []byte
	buffer     []byte // for reading responses
}

func newSender(c Client) (*sender, error) {
	u, err := url.Parse(c.Target)
	if err != nil {
		return nil, err
	}
	s := &sender{client: c, connection: newConnection(u, c.TLS), prefix: u.EscapedPath(), buffer: make([]byte, bufferSize)}
	s.out.Header.SetHost(u.Host)
	s.out.Header.SetUserAgent("dapple-bench/" + version.Number)
	s.out.Header.SetContentType("application/json")
	return s, nil
}

func (s *sender) close() { s.connection.close() }

// sendRequest sends a request and reads the whole response. The request may be reused when it returns.
func (s *sender) sendRequest(ctx context.Context, r *Request) outcome {
	if s.client.Prepare != nil {
		if err := s.client.Prepare(ctx, &s.out.Header); err != nil {
			return outcome{err: err}
		}
	}
	s.out.Header.SetMethod(r.Method)
	s.path = append(append(s.path[:0], s.prefix...), r.Path...)
	s.out.Header.SetRequestURIBytes(s.path)
	s.out.SetBodyRaw(r.Body)
	if len(r.Body) == 0 {
		s.out.Header.Del(fasthttp.HeaderContentLength) // left over from the previous request
	}
	if err := s.connection.roundTrip(ctx, &s.out, &s.response); err != nil {
		return outcome{err: err}
	}
	o := outcome{status: s.response.StatusCode(), retryAfter: retryAfter(s.response.Header.Peek("Retry-After"))}
	lines, head, err := s.drainBody(s.response.BodyStream())
	s.connection.finishResponse(&s.response, err == nil)
	o.err = err
	if !o.isSuccess() {
		o.text = string(head)
		return o
	}
	if r.Lines > 0 && lines != r.Lines {
		o.err = fmt.Errorf("%w: %d, not %d", errShort, lines, r.Lines)
	} else if s.client.Check != nil {
		if err := s.client.Check(head); err != nil {
			o.err = fmt.Errorf("%w: %w", errRefused, err)
		}
	}
	return o
}

// drainBody reads a response to its end. It returns the number of lines and the first bytes, which are
// valid until the next call.
func (s *sender) drainBody(body io.Reader) (lines int, head []byte, err error) {
	const kept = 512
	// The first bytes of the body stay at the start of the buffer, to be returned as head. first is their number.
	first := 0
	for body != nil {
		n, err := body.Read(s.buffer[first:])
		lines += bytes.Count(s.buffer[first:first+n], []byte{'\n'})
		if first < kept {
			first = min(first+n, kept)
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			return lines, s.buffer[:first], err
		}
	}
	return lines, s.buffer[:first], nil
}

// retryAfter parses a Retry-After header in seconds, up to maxPause. It returns 0 for an invalid value.
func retryAfter(value []byte) time.Duration {
	seconds, err := strconv.Atoi(string(value))
	if err != nil || seconds < 0 {
		return 0
	}
	return min(time.Duration(seconds)*time.Second, maxPause)
}
