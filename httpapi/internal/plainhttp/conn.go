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
	// smallBuffer is the memory for requests of an idle connection, maxPlain the largest plain request.
	smallBuffer, maxPlain = 4 << 10, 16 << 10
	// leastRequest is the number of bytes that must arrive after an answer before net/http treats them as a request.
	leastRequest = 4
	// bodyPatience is the maximum time that a plain request waits for more of its body. wholeBody is the
	// limit for the entire body.
	bodyPatience, wholeBody = 20 * time.Millisecond, 200 * time.Millisecond
)

// conn is a connection on which all requests were plain.
type conn struct {
	net.Conn
	below    net.Conn // without limits around it, to write several buffers at once
	listener *Listener
	server   *http.Server
	remote   string
	tls      *tls.ConnectionState // nil without TLS
	values   context.Context      // of all requests
	state    atomic.Int32
	first    bool // no request has come yet
	handed   bool // the server has the connection

	small    [smallBuffer]byte
	buffer   []byte // small, or one of largeBuffers while a request needs it
	from, to int    // the part of buffer that no request has used
	heads    heads
	body     body
	posted   bool // the last request was a POST

	cancel   context.CancelFunc // of the request in progress
	response response
	watch    watch
	readBy   deadline
	writeBy  deadline
	headBy   time.Time // when the header that is being read must be complete, if it needs more than one read
}

// The states of a conn.
const (
	idle int32 = iota
	busy
	closed
)

func newConn(l *Listener, on net.Conn) *conn {
	c := &conn{Conn: on, below: below(on), listener: l, server: l.server, remote: on.RemoteAddr().String(), first: true}
	c.buffer = c.small[:]
	c.values = context.WithValue(context.Background(), http.ServerContextKey, l.server)
	c.values = context.WithValue(c.values, http.LocalAddrContextKey, on.LocalAddr())
	if l.server.ConnContext != nil {
		c.values = l.server.ConnContext(c.values, on)
	}
	c.readBy.set, c.writeBy.set = on.SetReadDeadline, on.SetWriteDeadline
	c.response.conn, c.response.header = c, http.Header{}
	c.watch.done = make(chan struct{}, 1)
	return c
}

// below returns the TCP connection below limits, but not below TLS.
func below(on net.Conn) net.Conn {
	for {
		over, ok := on.(interface{ NetConn() net.Conn })
		if _, secure := on.(*tls.Conn); secure || !ok {
			return on
		}
		on = over.NetConn()
	}
}

// serve answers plain requests until the connection ends or another request comes.
func (c *conn) serve() {
	c.listener.add(c)
	defer c.end()
	if c.listener.isClosed() {
		return
	}
	plain := c.shakeHands()
	for plain {
		r, err := c.next()
		if plain = !errors.Is(err, errNotPlain); plain && (err != nil || !c.answer(r)) {
			return
		}
	}
	c.handOver()
}

// end closes the connection unless it was handed over, and logs a panic as net/http does.
func (c *conn) end() {
	cause := recover()
	if err, ok := cause.(error); cause != nil && (!ok || !errors.Is(err, http.ErrAbortHandler)) {
		logger := c.server.ErrorLog
		if logger == nil {
			logger = log.Default()
		}
		logger.Printf("http: panic serving %s: %v\n%s", c.remote, cause, debug.Stack())
	}
	c.listener.remove(c)
	if c.handed {
		return
	}
	c.watch.end(c)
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

// shakeHands returns false if TLS was refused, or if it has chosen another protocol.
func (c *conn) shakeHands() bool {
	over, ok := c.Conn.(*tls.Conn)
	if !ok {
		return true
	}
	if c.server.ReadHeaderTimeout > 0 {
		_ = over.SetDeadline(time.Now().Add(c.server.ReadHeaderTimeout))
		defer func() { _ = over.SetDeadline(time.Time{}) }()
	}
	if over.HandshakeContext(c.values) != nil {
		return false // the server gets the same error, and answers it
	}
	state := over.ConnectionState()
	c.tls = &state
	return state.NegotiatedProtocol == "" || state.NegotiatedProtocol == "http/1.1"
}

// next waits for a request, and returns errNotPlain for one that the server must answer.
func (c *conn) next() (*http.Request, error) {
	wait := c.server.IdleTimeout
	if c.first {
		wait = c.server.ReadHeaderTimeout
	}
	c.readBy.in(wait)
	if c.headBy = (time.Time{}); c.first { // the time of the first header begins with the connection
		c.headBy = c.readBy.effect
	}
	var bodyBy time.Time
	for {
		missing := missingHead
		if c.first || c.to-c.from >= leastRequest {
			r, part, err := c.parse()
			if err != nil || r != nil {
				c.first = false
				return r, err
			}
			missing = part
		}
		if missing == missingBody {
			if c.headBy = (time.Time{}); bodyBy.IsZero() {
				bodyBy = time.Now().Add(wholeBody)
			}
			if err := c.readBody(bodyBy); err != nil {
				return nil, err
			}
			continue
		}
		if c.to > c.from && c.headBy.IsZero() {
			c.readBy.in(c.server.ReadHeaderTimeout)
			c.headBy = c.readBy.effect
		}
		if err := c.read(); err != nil {
			have := c.to - c.from
			if have == 0 || have < leastRequest && !c.first || errors.Is(err, os.ErrDeadlineExceeded) {
				return nil, err
			}
			return nil, errNotPlain
		}
	}
}

// readBody reads more of a body. The server must answer a request whose body is slow, unless it takes no
// connections any more.
func (c *conn) readBody(by time.Time) error {
	if !c.occupy() {
		return net.ErrClosed
	}
	if time.Now().After(by) && !c.listener.isClosed() {
		return errNotPlain
	}
	c.readBy.in(bodyPatience)
	err := c.read()
	if errors.Is(err, os.ErrDeadlineExceeded) && c.listener.isClosed() {
		c.readBy.in(c.server.ReadHeaderTimeout)
		err = c.read()
	}
	if err != nil {
		return errNotPlain
	}
	return nil
}

// occupy notes that a request has begun, so that the connection is not closed as an idle one. It returns false if
// that has happened already.
func (c *conn) occupy() bool {
	if c.state.Load() == busy {
		return true
	}
	if !c.state.CompareAndSwap(idle, busy) {
		return false
	}
	c.note(http.StateActive)
	return true
}

// largeBuffers are for requests that do not fit a small one, so that idle connections do not keep them.
var largeBuffers = sync.Pool{New: func() any { return new([maxPlain]byte) }}

// read appends to the buffer. It fails with errNotPlain if that is full.
func (c *conn) read() error {
	unread := c.buffer[c.from:c.to]
	switch len(unread) {
	case maxPlain:
		return errNotPlain
	case len(c.buffer):
		c.buffer = largeBuffers.Get().(*[maxPlain]byte)[:]
	}
	c.from, c.to = 0, copy(c.buffer, unread)
	n, err := c.Read(c.buffer[c.to:])
	if c.to += n; n > 0 {
		return nil
	}
	return err
}

// answer calls the handler, and reports whether the connection can be used again.
func (c *conn) answer(r *http.Request) (again bool) {
	if !c.occupy() {
		return false
	}
	c.response.begin()
	c.watch.begin(c)
	c.server.Handler.ServeHTTP(&c.response, r)
	c.watch.end(c)
	c.cancel()
	if !c.response.end() {
		return false
	}
	c.body.Reset(nil)
	c.watch.keepSpare(c)
	if c.from == c.to && len(c.buffer) == maxPlain {
		largeBuffers.Put((*[maxPlain]byte)(c.buffer))
		c.buffer, c.from, c.to = c.small[:], 0, 0
	}
	if c.tls != nil {
		c.writeBy.in(0) // TLS also writes while it reads
	}
	c.state.Store(idle)
	c.note(http.StateIdle)
	return !c.listener.isClosed()
}

func (c *conn) note(state http.ConnState) {
	if c.server.ConnState != nil {
		c.server.ConnState(c.Conn, state)
	}
}

// handOver gives the connection to the server, with what was read from it.
func (c *conn) handOver() {
	_ = c.SetDeadline(time.Time{})
	on := c.Conn
	if unused := bytes.Clone(c.unused()); len(unused) > 0 {
		on = &readConn{Conn: c.Conn, read: unused, headBy: c.headBy}
		if c.tls != nil {
			on = &readTLSConn{readConn{Conn: c.Conn, read: unused, headBy: c.headBy}, c.tls}
		}
	}
	c.handed = c.state.Swap(closed) != closed && c.listener.hand(accepted{conn: on})
}

// readConn is a connection from which something was read already.
type readConn struct {
	net.Conn
	read   []byte
	headBy time.Time // zero if the header has no deadline yet
}

// SetReadDeadline keeps the deadline of the header that has begun. The first call of net/http is for that header.
func (c *readConn) SetReadDeadline(t time.Time) error {
	if !c.headBy.IsZero() {
		t, c.headBy = c.headBy, time.Time{}
	}
	return c.Conn.SetReadDeadline(t)
}

// NetConn returns the connection below.
func (c *readConn) NetConn() net.Conn { return c.Conn }

func (c *readConn) Read(p []byte) (int, error) {
	if len(c.read) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.read)
	c.read = c.read[n:]
	return n, nil
}

type readTLSConn struct {
	readConn
	state *tls.ConnectionState
}

// ConnectionState exposes the TLS state to net/http.
func (c *readTLSConn) ConnectionState() tls.ConnectionState { return *c.state }
