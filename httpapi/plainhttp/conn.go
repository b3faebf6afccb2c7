package plainhttp

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"log"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// MaxRequest is the maximum size of a request that this package serves itself, instead of handing it to net/http.
	MaxRequest = 16 << 10
	// smallBuffer is the size of an idle connection's read buffer.
	smallBuffer = 4 << 10
	// minRequestBytes is the number of bytes that must arrive on a kept-alive connection before they count as the
	// start of the next request. The value matches the behaviour of net/http.
	minRequestBytes = 4
	// bodyReadTimeout is the maximum time that this package waits for more of a body, and bodyTimeout the limit for the
	// entire body. A slower request goes to net/http.
	bodyReadTimeout, bodyTimeout = 20 * time.Millisecond, 200 * time.Millisecond
)

// conn is a connection that this package serves itself, because none of its requests has needed net/http so far.
type conn struct {
	net.Conn
	unwrapped   net.Conn // Conn without the connection-limit wrappers, so that vectored writes work
	listener    *Listener
	server      *http.Server
	remote      string
	tls         *tls.ConnectionState // nil without TLS
	baseContext context.Context      // base context of all requests
	state       atomic.Int32
	first       bool // no request has arrived yet
	handed      bool // the connection was handed over to net/http

	small    [smallBuffer]byte
	buffer   []byte // read buffer: the array small, or one from largeBuffers for a larger request
	from, to int    // bounds of the unparsed bytes in buffer
	heads    heads
	body     body
	posted   bool // the last request was a POST; some clients send extra line breaks after one, which are skipped

	cancel   context.CancelFunc // cancels the context of the request in progress
	response response
	watch    disconnectWatch
	readBy   deadline
	writeBy  deadline
	headBy   time.Time // deadline for receiving the rest of a request header that arrives in several reads
}

// The states of a conn.
const (
	idle int32 = iota
	busy
	closed
)

func newConn(l *Listener, on net.Conn) *conn {
	c := &conn{Conn: on, unwrapped: unwrapConn(on), listener: l, server: l.server, remote: on.RemoteAddr().String(), first: true}
	c.buffer = c.small[:]
	c.baseContext = context.WithValue(context.Background(), http.ServerContextKey, l.server)
	c.baseContext = context.WithValue(c.baseContext, http.LocalAddrContextKey, on.LocalAddr())
	if l.server.ConnContext != nil {
		c.baseContext = l.server.ConnContext(c.baseContext, on)
	}
	c.readBy.set, c.writeBy.set = on.SetReadDeadline, on.SetWriteDeadline
	c.response.conn, c.response.header = c, http.Header{}
	c.watch.done = make(chan struct{}, 1)
	return c
}

// unwrapConn removes the wrappers that enforce connection limits from a connection. It keeps a TLS layer.
func unwrapConn(on net.Conn) net.Conn {
	for {
		over, ok := on.(interface{ NetConn() net.Conn })
		if _, secure := on.(*tls.Conn); secure || !ok {
			return on
		}
		on = over.NetConn()
	}
}

// serveRequests serves requests until the connection ends. At the first request that this package cannot serve, it
// hands the connection over to net/http.
func (c *conn) serveRequests() {
	c.listener.trackConn(c)
	defer c.finishConn()
	if c.listener.isClosed() {
		return
	}
	plain := c.handshakeTLS()
	for plain {
		r, err := c.readRequest()
		if plain = !errors.Is(err, errNotPlain); plain && (err != nil || !c.callHandler(r)) {
			return
		}
	}
	c.handOver()
}

// finishConn closes the connection unless it was handed over to net/http. If a handler has panicked, it recovers
// and logs the panic.
func (c *conn) finishConn() {
	cause := recover()
	if err, ok := cause.(error); cause != nil && (!ok || !errors.Is(err, http.ErrAbortHandler)) {
		logger := c.server.ErrorLog
		if logger == nil {
			logger = log.Default()
		}
		logger.Printf("http: panic serving %s: %v\n%s", c.remote, cause, debug.Stack())
	}
	c.listener.untrackConn(c)
	if c.handed {
		return
	}
	c.watch.stopWatching(c)
	_ = c.Close()
	if c.cancel != nil {
		c.cancel()
	}
}

// closeIfIdle closes the connection unless a request is in progress.
func (c *conn) closeIfIdle() {
	if c.state.CompareAndSwap(idle, closed) {
		_ = c.Close()
	}
}

// secureConn is a *tls.Conn, or a wrapper of one.
type secureConn interface {
	net.Conn
	HandshakeContext(ctx context.Context) error
	ConnectionState() tls.ConnectionState
}

// handshakeTLS completes the TLS handshake, if the connection uses TLS. It returns false if the
// handshake fails or negotiates another protocol than HTTP/1.1.
func (c *conn) handshakeTLS() bool {
	over, ok := c.Conn.(secureConn)
	if !ok {
		return true
	}
	if c.server.ReadHeaderTimeout > 0 {
		_ = over.SetDeadline(time.Now().Add(c.server.ReadHeaderTimeout))
		defer func() { _ = over.SetDeadline(time.Time{}) }()
	}
	if over.HandshakeContext(c.baseContext) != nil {
		return false // the connection goes to net/http, which sees the same handshake error and handles it
	}
	state := over.ConnectionState()
	c.tls = &state
	return state.NegotiatedProtocol == "" || state.NegotiatedProtocol == "http/1.1"
}

// readRequest waits for the next request. It returns errNotPlain if net/http must serve the request.
func (c *conn) readRequest() (*http.Request, error) {
	wait := c.server.IdleTimeout
	if c.first {
		wait = c.server.ReadHeaderTimeout
	}
	c.readBy.setTimeout(wait)
	// Reset the deadline for the request header. For a connection's first request, that timeout runs from the time
	// that the connection was opened, so keep the current read deadline.
	if c.headBy = (time.Time{}); c.first {
		c.headBy = c.readBy.current
	}
	var bodyBy time.Time
	for {
		missing := missingHead
		if c.first || c.to-c.from >= minRequestBytes {
			r, part, err := c.parseRequest()
			if err != nil || r != nil {
				c.first = false
				return r, err
			}
			missing = part
		}
		if missing == missingBody {
			if c.headBy = (time.Time{}); bodyBy.IsZero() {
				bodyBy = time.Now().Add(bodyTimeout)
			}
			if err := c.readBody(bodyBy); err != nil {
				return nil, err
			}
			continue
		}
		if c.to > c.from && c.headBy.IsZero() {
			c.readBy.setTimeout(c.server.ReadHeaderTimeout)
			c.headBy = c.readBy.current
		}
		if err := c.fillBuffer(); err != nil {
			have := c.to - c.from
			if have == 0 || have < minRequestBytes && !c.first || errors.Is(err, os.ErrDeadlineExceeded) {
				return nil, err
			}
			return nil, errNotPlain
		}
	}
}

// readBody reads more of a request body. If the body arrives too slowly, it returns errNotPlain, so that the
// connection is handed over to net/http. Once the listener is closed, that is not possible, and it waits longer.
func (c *conn) readBody(by time.Time) error {
	if !c.markBusy() {
		return net.ErrClosed
	}
	if time.Now().After(by) && !c.listener.isClosed() {
		return errNotPlain
	}
	c.readBy.setTimeout(bodyReadTimeout)
	err := c.fillBuffer()
	if errors.Is(err, os.ErrDeadlineExceeded) && c.listener.isClosed() {
		c.readBy.setTimeout(c.server.ReadHeaderTimeout)
		err = c.fillBuffer()
	}
	if err != nil {
		return errNotPlain
	}
	return nil
}

// markBusy records that a request has begun, so that closeIfIdle skips the connection. It returns false
// if the connection is already closed.
func (c *conn) markBusy() bool {
	if c.state.Load() == busy {
		return true
	}
	if !c.state.CompareAndSwap(idle, busy) {
		return false
	}
	c.reportState(http.StateActive)
	return true
}

// largeBuffers pools the buffers for requests above smallBuffer, so that idle connections do not hold them.
var largeBuffers = sync.Pool{New: func() any { return new([MaxRequest]byte) }}

// fillBuffer reads more bytes from the connection into its buffer. If the request is too large for the buffer
// (MaxRequest bytes), it returns errNotPlain, so that net/http serves the request.
func (c *conn) fillBuffer() error {
	unread := c.buffer[c.from:c.to]
	switch len(unread) {
	case MaxRequest:
		return errNotPlain
	case len(c.buffer):
		if err := c.awaitMemory(); err != nil {
			return err
		}
		c.buffer = largeBuffers.Get().(*[MaxRequest]byte)[:]
	}
	c.from, c.to = 0, copy(c.buffer, unread)
	n, err := c.Read(c.buffer[c.to:])
	if c.to += n; n > 0 {
		return nil
	}
	return err
}

// awaitMemory lets the connection wait for the memory of a large header while it has only the small buffer. An empty read
// does that. The wait does not count against the header's timeout.
func (c *conn) awaitMemory() error {
	began := time.Now()
	_, err := c.Read(nil)
	if !c.headBy.IsZero() {
		c.headBy = c.headBy.Add(time.Since(began))
	}
	return err
}

// callHandler serves one request, and reports whether the connection can be reused.
func (c *conn) callHandler(r *http.Request) (again bool) {
	if !c.markBusy() {
		return false
	}
	c.response.resetWriter()
	c.detachBody()
	c.watch.startWatching(c)
	c.server.Handler.ServeHTTP(&c.response, r)
	c.watch.stopWatching(c)
	c.cancel()
	if !c.response.finishResponse() {
		return false
	}
	c.body.rest = nil
	c.watch.keepSpare(c)
	c.releaseLargeBuffer()
	if c.tls != nil {
		c.writeBy.setTimeout(0) // clear the write deadline, because TLS may also write while it reads the next request
	}
	c.state.Store(idle)
	c.reportState(http.StateIdle)
	return !c.listener.isClosed()
}

// detachBody returns a large buffer before the handler runs, which may wait for long. The body is then a copy, which lasts
// only until the handler has read it.
func (c *conn) detachBody() {
	if len(c.buffer) == MaxRequest {
		c.body.rest = bytes.Clone(c.body.rest)
		c.releaseLargeBuffer()
	}
}

// releaseLargeBuffer moves the unread bytes to the small buffer, if they fit.
func (c *conn) releaseLargeBuffer() {
	if len(c.buffer) != MaxRequest || c.to-c.from >= smallBuffer {
		return
	}
	unread := copy(c.small[:], c.buffer[c.from:c.to])
	largeBuffers.Put((*[MaxRequest]byte)(c.buffer))
	c.buffer, c.from, c.to = c.small[:], 0, unread
}

func (c *conn) reportState(state http.ConnState) {
	if c.server.ConnState != nil {
		c.server.ConnState(c.Conn, state)
	}
}

// handOver passes the connection and its unparsed bytes to net/http.
func (c *conn) handOver() {
	_ = c.SetDeadline(time.Time{})
	on := c.Conn
	if unused := bytes.Clone(c.unparsedBytes()); len(unused) > 0 {
		on = &readConn{Conn: c.Conn, read: unused, headBy: c.headBy}
		if c.tls != nil {
			on = &readTLSConn{readConn{Conn: c.Conn, read: unused, headBy: c.headBy}, c.tls}
		}
	}
	c.handed = c.state.Swap(closed) != closed && c.listener.passToServer(accepted{conn: on})
}

// readConn is a connection that first returns the bytes that were already read from it.
type readConn struct {
	net.Conn
	read   []byte
	headBy time.Time // deadline for reading the rest of the current request header; zero if there is none yet
}

// SetReadDeadline sets the read deadline. If the connection was handed over to net/http in the middle of a request
// header, the first call keeps that header's original deadline instead of t, so that its timeout does not restart.
func (c *readConn) SetReadDeadline(t time.Time) error {
	if !c.headBy.IsZero() {
		t, c.headBy = c.headBy, time.Time{}
	}
	return c.Conn.SetReadDeadline(t)
}

// NetConn returns the wrapped connection.
func (c *readConn) NetConn() net.Conn { return c.Conn }

// CloseWrite ends the sending side. net/http looks for this method before it drops a request that is still arriving.
func (c *readConn) CloseWrite() error {
	half, ok := c.Conn.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return half.CloseWrite()
}

func (c *readConn) Read(p []byte) (int, error) {
	if len(c.read) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.read)
	c.read = c.read[n:]
	if len(c.read) == 0 {
		c.read = nil // even an empty slice keeps its array in memory
	}
	return n, nil
}

type readTLSConn struct {
	readConn
	state *tls.ConnectionState
}

// ConnectionState exposes the TLS state to net/http.
func (c *readTLSConn) ConnectionState() tls.ConnectionState { return *c.state }
