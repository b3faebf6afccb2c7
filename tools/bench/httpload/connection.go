package httpload

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"time"

	"github.com/valyala/fasthttp"
)

const (
	dialTimeout     = 30 * time.Second
	responseTimeout = 60 * time.Second // maximum wait for the start of a response
	// idleTimeout is the idle time after which a client reconnects. Some servers close an idle connection after
	// two seconds.
	idleTimeout = time.Second
	bufferSize  = 64 << 10
)

// connection is one connection to a server with one request at a time, without a pool and without
// goroutines: the generator shares its processors with the servers.
type connection struct {
	address string
	secure  bool
	tls     *tls.Config // nil for the default
	open    net.Conn    // nil while disconnected
	unwatch func() bool
	used    time.Time
	reader  *bufio.Reader
	writer  *bufio.Writer
}

func newConnection(target *url.URL, config *tls.Config) *connection {
	port := target.Port()
	if port == "" {
		port = target.Scheme // "http" and "https" are also port names
	}
	return &connection{
		address: net.JoinHostPort(target.Hostname(), port), secure: target.Scheme == "https", tls: config,
		reader: bufio.NewReaderSize(nil, bufferSize), writer: bufio.NewWriterSize(nil, bufferSize),
	}
}

// roundTrip sends a request and reads the header of its response. The caller reads the body from the
// response's stream, and must then call finishResponse. If ctx ends, the connection is closed.
func (c *connection) roundTrip(ctx context.Context, out *fasthttp.Request, answer *fasthttp.Response) error {
	if err := c.prepareConn(ctx); err != nil {
		return err
	}
	sent := out.Write(c.writer)
	if sent == nil {
		sent = c.writer.Flush()
	}
	answer.StreamBody = true
	err := answer.Read(c.reader) // even if sending failed: a server may refuse a request before it has read it
	if err == nil {
		err = c.open.SetReadDeadline(time.Time{})
	}
	if err == nil {
		return nil
	}
	c.close()
	return errors.Join(ctx.Err(), sent, err)
}

// finishResponse ends a round trip. It keeps the connection open only if the whole response was read.
func (c *connection) finishResponse(answer *fasthttp.Response, whole bool) {
	again := whole && !answer.ConnectionClose()
	_ = answer.CloseBodyStream() // only releases memory
	if !again {
		c.close()
	}
	c.used = time.Now()
}

// prepareConn opens the connection if it is closed or was idle too long, and sets its deadline.
func (c *connection) prepareConn(ctx context.Context) error {
	now := time.Now()
	if c.open != nil && now.Sub(c.used) > idleTimeout {
		c.close()
	}
	if c.open == nil {
		if err := c.dial(ctx); err != nil {
			return err
		}
	}
	return c.open.SetDeadline(now.Add(responseTimeout))
}

func (c *connection) dial(ctx context.Context) error {
	dialer := &net.Dialer{Timeout: dialTimeout}
	dial := dialer.DialContext
	if c.secure {
		dial = (&tls.Dialer{NetDialer: dialer, Config: c.tls}).DialContext
	}
	open, err := dial(ctx, "tcp", c.address)
	if err != nil {
		return err
	}
	c.open = open
	c.unwatch = context.AfterFunc(ctx, func() { _ = open.Close() })
	c.reader.Reset(open)
	c.writer.Reset(open)
	return nil
}

func (c *connection) close() {
	if c.open != nil {
		c.unwatch()
		_ = c.open.Close()
		c.open = nil
	}
}
