package limits

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/connlimit"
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
	// bytes counts the current header. endCharge is nil until it has its memory.
	bytes     atomic.Int64
	endCharge atomic.Pointer[func(keepsHold bool)]

	// open ends when the connection is closed.
	open    context.Context
	endOpen context.CancelFunc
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
		l.gate.secureConns.Add(1)
		context.AfterFunc(counted.open, func() { l.gate.secureConns.Add(-1) })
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
	if c.bytes.Load() >= SmallRequest && c.endCharge.Load() == nil {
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
	connlimit.NoteState(c.Conn, http.StateActive) // a full port must not take it for idle
	waiting, cancel := context.WithTimeout(c.open, headerPatience)
	defer cancel()

	hold, err := c.gate.Headers.Take(waiting, c.source, c.gate.largestHeader())
	if err != nil {
		return os.ErrDeadlineExceeded
	}

	timeout := time.AfterFunc(c.gate.ReadHeader, func() { _ = c.Close() })
	cancelRelease := context.AfterFunc(c.open, hold.Release)
	c.endCharge.Store(new(func(keepsHold bool) {
		timeout.Stop()
		if !keepsHold && cancelRelease() {
			hold.Release()
		}
	}))
	return nil
}

// largestHeader returns the memory of the largest header, which is copied while it is parsed.
func (g *Gate) largestHeader() int64 { return min(2*int64(g.HeaderBytes), g.Headers.Total) }

func (c *headerConn) endHeader(keepsHold bool) {
	c.bytes.Store(0)
	if end := c.endCharge.Swap(nil); end != nil {
		(*end)(keepsHold)
	}
}

func (c *headerConn) Close() error {
	c.endOpen()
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
