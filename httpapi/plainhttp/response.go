package plainhttp

import (
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

const (
	// heldBody is the maximum number of body bytes buffered until the handler returns and the length is known.
	heldBody = 2 << 10
	// maxCoalesced is the maximum number of response bytes that are copied into one buffer, to send them in one
	// write.
	maxCoalesced = 8 << 10
)

// response is the http.ResponseWriter for the requests that this package serves. It writes the same bytes as net/http would.
type response struct {
	conn   *conn
	header http.Header
	status int // 0 until the header is written
	// length is the body length that the handler has declared, or -1. written counts the body bytes that it has
	// written.
	length, written int64
	// typed is set if the response needs no Content-Type to be detected from its body.
	typed bool
	// begun is set once the header is complete, and chunked if the body uses chunked encoding.
	begun, chunked bool
	// last is set if the connection closes after this response.
	last bool
	// timed is set if this request's handler has set a write deadline.
	timed bool
	held  []byte // the buffered body, up to heldBody bytes
	out   []byte // bytes that are ready to be sent
	err   error
}

// resetWriter prepares the writer for the next request.
func (w *response) resetWriter() {
	*w = response{conn: w.conn, header: w.header, length: -1, held: w.held[:0], out: w.out[:0]}
}

// Header implements http.ResponseWriter.
func (w *response) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter. It ignores 1xx statuses.
func (w *response) WriteHeader(status int) {
	if w.status != 0 || status < http.StatusOK {
		return
	}
	w.status = status
	w.out = append(append(w.out, "HTTP/1.1 "...), strconv.Itoa(status)...)
	w.out = append(append(append(w.out, ' '), http.StatusText(status)...), lineEnd...)
	for name, values := range w.header {
		if len(values) > 0 && w.inspectField(name, values[0]) {
			w.appendField(name, values)
		}
	}
	if w.header["Date"] == nil {
		w.out = append(time.Now().UTC().AppendFormat(append(w.out, "Date: "...), http.TimeFormat), lineEnd...)
	}
	if w.length >= 0 && w.typed || !w.hasBody() {
		w.endHeader()
	}
}

// inspectField records the effect of a header field on the response, and reports whether to send the field.
func (w *response) inspectField(name, value string) bool {
	switch name {
	case "Content-Length":
		length, err := strconv.ParseInt(value, 10, 64)
		if err != nil || length < 0 || !w.hasBody() {
			return false
		}
		w.length = length
	case "Transfer-Encoding":
		return false
	case "Content-Type":
		w.typed = true
		return w.status != http.StatusNotModified
	case "Content-Encoding":
		w.typed = w.typed || value != ""
	case "Connection":
		w.last = w.last || value == "close"
	}
	return true
}

var newlines = strings.NewReplacer("\n", " ", "\r", " ")

func (w *response) appendField(name string, values []string) {
	if !httpguts.ValidHeaderFieldName(name) {
		return
	}
	for _, value := range values {
		if strings.IndexByte(value, '\n') >= 0 || strings.IndexByte(value, '\r') >= 0 {
			value = newlines.Replace(value)
		}
		w.out = append(append(append(w.out, name...), ": "...), strings.Trim(value, " \t\r\n")...)
		w.out = append(w.out, lineEnd...)
	}
}

// hasBody reports whether the response's status allows a body.
func (w *response) hasBody() bool {
	return w.status != http.StatusNoContent && w.status != http.StatusNotModified
}

// endHeader terminates the header. It adds "Connection: close" if the listener is closed.
func (w *response) endHeader() {
	w.begun = true
	if !w.last && w.conn.listener.isClosed() {
		w.last = true
		w.out = append(w.out, "Connection: close\r\n"...)
	}
	w.out = append(w.out, lineEnd...)
}

// guessType adds a Content-Type that it detects from the start of the body, unless the handler has set one.
func (w *response) guessType(body []byte) {
	if !w.typed && len(body) > 0 {
		w.out = append(append(append(w.out, "Content-Type: "...), http.DetectContentType(body)...), lineEnd...)
	}
}

// Write implements http.ResponseWriter.
func (w *response) Write(p []byte) (int, error) {
	if w.status == 0 {
		w.WriteHeader(http.StatusOK)
	}
	if !w.hasBody() {
		return 0, http.ErrBodyNotAllowed
	}
	w.written += int64(len(p))
	if w.length >= 0 && w.written > w.length {
		return 0, http.ErrContentLength // the body exceeds its Content-Length; the connection closes after this response
	}
	if w.length >= 0 && !w.begun {
		w.guessType(p)
		w.endHeader()
	}
	if !w.begun {
		if len(w.held)+len(p) <= heldBody {
			w.held = append(w.held, p...)
			return len(p), nil
		}
		w.beginChunks(p)
	}
	w.writeBody(p)
	return len(p), w.err
}

// beginChunks ends the response header and starts chunked encoding, for a body whose length is not known yet. next
// is the body data about to be written. If no data is buffered, the Content-Type is detected from next.
func (w *response) beginChunks(next []byte) {
	w.chunked = true
	if len(w.held) > 0 {
		next = w.held
	}
	w.guessType(next)
	w.out = append(w.out, "Transfer-Encoding: chunked\r\n"...)
	w.endHeader()
	w.writeBody(w.held)
}

// writeBody sends a part of the body, or buffers it if it is short.
func (w *response) writeBody(p []byte) {
	if len(p) == 0 {
		return
	}
	var end []byte
	if w.chunked {
		w.out = append(strconv.AppendInt(w.out, int64(len(p)), 16), lineEnd...)
		end = lineEnd
	}
	if len(w.out)+len(p)+len(end) > maxCoalesced {
		w.sendBuffered(p, end)
		return
	}
	w.out = append(append(w.out, p...), end...)
}

// sendBuffered sends the buffered bytes, then the body data p, then its terminator end, in one write.
func (w *response) sendBuffered(p, end []byte) {
	if !w.timed {
		w.conn.writeBy.setTimeout(0)
	}
	switch {
	case w.err != nil || len(w.out)+len(p) == 0:
	case len(p) == 0:
		_, w.err = w.conn.unwrapped.Write(w.out)
	default:
		parts := net.Buffers{w.out, p, end}
		_, w.err = parts.WriteTo(w.conn.unwrapped)
	}
	if w.err != nil {
		w.conn.cancel() // the client cannot receive the rest
	}
	w.out = w.out[:0]
}

// FlushError sends all buffered bytes, and returns the error of the write.
func (w *response) FlushError() error {
	if w.status == 0 {
		w.WriteHeader(http.StatusOK)
	}
	switch {
	case w.begun:
	case w.length >= 0:
		w.endHeader()
	default:
		w.beginChunks(nil)
	}
	w.sendBuffered(nil, nil)
	return w.err
}

// Flush implements http.Flusher.
func (w *response) Flush() { _ = w.FlushError() }

// SetWriteDeadline sets the connection's write deadline. http.ResponseController calls it. Once the handler has set a
// deadline, another goroutine may move it to interrupt a write, as in net/http.
func (w *response) SetWriteDeadline(at time.Time) error {
	if !w.timed {
		w.timed = true
	}
	w.conn.writeBy.setTime(at)
	return nil
}

// SetReadDeadline is for http.ResponseController. It does nothing, since the whole request has been read.
func (w *response) SetReadDeadline(time.Time) error { return nil }

// finishResponse sends the rest of the response, and reports whether the connection can be reused.
func (w *response) finishResponse() bool {
	if w.status == 0 {
		w.WriteHeader(http.StatusOK)
	}
	switch {
	case !w.begun && w.length >= 0:
		w.endHeader()
		w.last = w.last || w.length > 0
	case !w.begun:
		w.guessType(w.held)
		w.out = append(strconv.AppendInt(append(w.out, "Content-Length: "...), int64(len(w.held)), 10), lineEnd...)
		w.endHeader()
		w.writeBody(w.held)
	case w.chunked:
		w.out = append(w.out, "0\r\n\r\n"...)
	case w.length >= 0 && w.written != w.length:
		w.last = true
	}
	w.sendBuffered(nil, nil)
	clear(w.header) // header values may point into large objects, and would keep them in memory
	return w.err == nil && !w.last
}
