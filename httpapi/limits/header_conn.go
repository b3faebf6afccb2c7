package limits

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// SmallRequest is the number of bytes of a request that are part of its connection's memory.
	SmallRequest = 4 << 10
	// HugeHeader is the size above which a header leaves large buffers behind in a connection with HTTP/2.
	HugeHeader = 16 << 10
	// headerPatience is how long a large header waits for its memory. There is no way to refuse it with a response.
	headerPatience = 2 * time.Minute
)

// headerConn counts the bytes of each header while it arrives, because net/http reads it all before any handler runs. Before
// it reads more than SmallRequest, it waits for the memory of the largest header. Until then, the rest stays in the kernel.
// The hold ends with the header, since Enter then charges the request or refuses it.
type headerConn struct {
	net.Conn
	gate   *Gate
	source string

	// isActive is set while a request of HTTP/1 is served. The bytes that arrive meanwhile are its body.
	isActive atomic.Bool
	// bytes counts the current header, and isCharged is set once it has its memory.
	bytes     atomic.Int64
	isCharged atomic.Bool
	timeout   *time.Timer

	// open ends when the connection is closed.
	open    context.Context
	endOpen context.CancelFunc

	mu   sync.Mutex
	hold Hold
}

// Listen returns a listener whose connections count the headers that arrive. If on has TLS, it must be the outermost layer.
// Call NoteState from the ConnState of the http.Server.
func (g *Gate) Listen(on net.Listener, source func(net.Conn) string) net.Listener {
	return &headerListener{on, g, source}
}

type headerListener struct {
	net.Listener
	gate   *Gate
	source func(net.Conn) string
}

func (l *headerListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	counted := &headerConn{Conn: conn, gate: l.gate, source: l.source(conn)}
	counted.open, counted.endOpen = context.WithCancel(context.Background())
	if secure, ok := conn.(*tls.Conn); ok {
		return &secureConn{headerConn: counted, secure: secure}, nil
	}
	return counted, nil
}

// NoteState tells a connection of Listen, which may be wrapped, that its header has ended or that the next one may begin.
func NoteState(conn net.Conn, state http.ConnState) {
	for {
		switch c := conn.(type) {
		case interface{ noteState(http.ConnState) }:
			c.noteState(state)
			return
		case interface{ NetConn() net.Conn }:
			conn = c.NetConn()
		default:
			return
		}
	}
}

func (c *headerConn) noteState(state http.ConnState) {
	if state == http.StateNew {
		return // plainhttp has handed the connection over, perhaps within a header
	}

	c.isActive.Store(state == http.StateActive)
	c.endHeader(false)
}

func (c *headerConn) Read(p []byte) (int, error) {
	if c.isActive.Load() {
		return c.Conn.Read(p)
	}
	if c.bytes.Load() >= SmallRequest && !c.isCharged.Load() {
		if err := c.awaitMemory(); err != nil {
			return 0, err
		}
		_ = c.SetReadDeadline(time.Now().Add(c.gate.ReadHeader)) // the wait is not the client's fault
	}

	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

// awaitMemory waits for the memory of a large header, which must then arrive within Config.ReadHeader.
func (c *headerConn) awaitMemory() error {
	c.mu.Lock()
	hold := c.hold
	c.mu.Unlock()

	if hold.units == 0 {
		waiting, cancel := context.WithTimeout(c.open, headerPatience)
		defer cancel()

		var err error
		bytes := min(2*int64(c.gate.HeaderBytes), c.gate.Headers.Total) // a header is copied while it is parsed
		if hold, err = c.gate.Headers.Take(waiting, c.source, bytes); err != nil {
			return os.ErrDeadlineExceeded
		}
		if !c.keep(hold) {
			return net.ErrClosed
		}
	}

	c.timeout = time.AfterFunc(c.gate.ReadHeader, func() { _ = c.Close() })
	c.isCharged.Store(true)
	return nil
}

// keep stores a hold for Close, or releases it if the connection has been closed meanwhile.
func (c *headerConn) keep(hold Hold) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Err() != nil {
		hold.Release()
		return false
	}

	c.hold = hold
	return true
}

func (c *headerConn) endHeader(keepsHold bool) {
	c.bytes.Store(0)
	if !c.isCharged.Swap(false) {
		return
	}

	c.timeout.Stop()
	if !keepsHold {
		c.release()
	}
}

func (c *headerConn) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hold.Release()
}

func (c *headerConn) Close() error {
	c.endOpen()
	c.release()
	return c.Conn.Close()
}

// NetConn returns the wrapped connection.
func (c *headerConn) NetConn() net.Conn { return c.Conn }

// CloseWrite ends the sending side. net/http calls it before it drops a request that is still arriving.
func (c *headerConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// secureConn is a headerConn with TLS, and so possibly with HTTP/2. There, headers arrive in frames between those of bodies.
type secureConn struct {
	*headerConn
	secure  *tls.Conn
	isHTTP2 bool // set by the handshake
	// keepsBuffers is set after a HugeHeader. The connection then keeps its hold until it is closed.
	keepsBuffers bool

	// unread is the part of frame that the server has not read yet, and payload the bytes that follow until the next frame.
	frame   [9]byte
	unread  []byte
	payload int64
}

// The parts of HTTP/2 that tell where a header begins and ends. See RFC 9113, sections 3.4, 4.1, 6.2 and 6.10.
const (
	prefaceBytes                    = 24
	frameHeaders, frameContinuation = 1, 9
	flagEndHeaders                  = 4
)

// ConnectionState exposes the state of TLS to net/http.
func (c *secureConn) ConnectionState() tls.ConnectionState { return c.secure.ConnectionState() }

// HandshakeContext runs the handshake, unless it has run already. Call it before the first Read.
func (c *secureConn) HandshakeContext(ctx context.Context) error {
	if err := c.secure.HandshakeContext(ctx); err != nil {
		return err
	}

	c.isHTTP2, c.payload = c.ConnectionState().NegotiatedProtocol == "h2", prefaceBytes
	return nil
}

func (c *secureConn) noteState(state http.ConnState) {
	if !c.isHTTP2 {
		c.headerConn.noteState(state)
	}
}

func (c *secureConn) Read(p []byte) (int, error) {
	if !c.isHTTP2 {
		return c.headerConn.Read(p)
	}
	if len(c.unread) == 0 && c.payload == 0 {
		if err := c.beginFrame(); err != nil {
			return 0, err
		}
	}

	if len(c.unread) > 0 {
		n := copy(p, c.unread)
		c.unread = c.unread[n:]
		return n, nil
	}
	n, err := c.secure.Read(p[:min(int64(len(p)), c.payload)])
	c.payload -= int64(n)
	return n, err
}

// beginFrame reads the start of a frame. If the frame makes a header large, it waits for the memory.
func (c *secureConn) beginFrame() error {
	if c.hasHeaderFrame() && c.frame[4]&flagEndHeaders != 0 {
		// net/http has started the stream's handler. Let it run, and charge or refuse its request, before the next stream
		// begins. A burst would otherwise start all streams of all connections first.
		runtime.Gosched()
		c.keepsBuffers = c.keepsBuffers || c.bytes.Load() > HugeHeader
		c.endHeader(c.keepsBuffers)
	}

	if _, err := io.ReadFull(c.secure, c.frame[:]); err != nil {
		return err
	}
	c.unread, c.payload = c.frame[:], int64(c.frame[0])<<16|int64(c.frame[1])<<8|int64(c.frame[2])

	if c.hasHeaderFrame() && c.bytes.Add(c.payload) > SmallRequest && !c.isCharged.Load() {
		return c.awaitMemory()
	}
	return nil
}

func (c *secureConn) hasHeaderFrame() bool {
	return c.frame[3] == frameHeaders || c.frame[3] == frameContinuation
}

// IsShortOfHeaders reports whether connections should end instead of keeping the memory of a HugeHeader.
func (g *Gate) IsShortOfHeaders() bool { return g.Headers.Used() > g.Headers.Total/4 }
