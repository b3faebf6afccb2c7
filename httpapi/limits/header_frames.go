package limits

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"runtime"
	"sync/atomic"
)

// secureConn is a headerConn with TLS, and so possibly with HTTP/2. There, headers arrive in frames between those of bodies.
type secureConn struct {
	*headerConn
	secure  *tls.Conn
	isHTTP2 bool // set by the handshake
	// hasBuffers is set once the connection is charged for the buffers of a HugeHeader.
	hasBuffers bool

	// client is the client of the latest stream that has reached its handler, or nil.
	client atomic.Pointer[string]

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
		runtime.Gosched() // lets the stream's handler charge or refuse its request
		c.endHeader(c.bytes.Load() > HugeHeader && !c.chargeBuffers())
	}

	if _, err := io.ReadFull(c.secure, c.frame[:]); err != nil {
		return err
	}
	c.unread, c.payload = c.frame[:], int64(c.frame[0])<<16|int64(c.frame[1])<<8|int64(c.frame[2])

	if c.frame[3] == frameHeaders {
		c.awaitStart()
	}
	if c.hasHeaderFrame() && c.bytes.Add(c.payload) > SmallRequest && c.endCharge.Load() == nil && !c.hasBuffers {
		return c.awaitMemory()
	}
	return nil
}

// awaitStart lets streams begin only as fast as the processors handle them, and leaves the others in the kernel. A few
// connections at a time go to the end of Go's queue of goroutines. Thousands there would delay every request by seconds.
func (c *secureConn) awaitStart() {
	client := c.source
	if latest := c.client.Load(); latest != nil {
		client = *latest
	}

	place, _ := c.gate.Starts.Take(c.open, client, 1) // it fails only if the connection is closed
	runtime.Gosched()
	place.Release()
}

func (c *secureConn) hasHeaderFrame() bool {
	return c.frame[3] == frameHeaders || c.frame[3] == frameContinuation
}

// chargeBuffers charges the buffers that a HugeHeader leaves behind, until the connection is closed. If it fails, the
// connection keeps the hold of that header instead, so that further ones wait.
func (c *secureConn) chargeBuffers() bool {
	if c.hasBuffers {
		return true
	}

	c.hasBuffers = true
	hold, err := c.gate.Arrivals.TryTake("buffers", c.gate.largestHeader())
	context.AfterFunc(c.open, hold.Release)
	return err == nil
}

// IsCrowded reports whether connections should end instead of keeping the buffers of a HugeHeader.
func (g *Gate) IsCrowded() bool { return g.Arrivals.Used() > g.Arrivals.Total/4 }

// HasManyConnections reports whether the connections with TLS would exceed the memory of all connections if each kept its
// largest buffers, which take about four times its part.
func (g *Gate) HasManyConnections() bool { return g.secureConns.Load() > int64(g.Connections/4) }
