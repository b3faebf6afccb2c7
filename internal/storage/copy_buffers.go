package storage

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
)

const (
	// pieceSize is the number of bytes of a file that are read and written at a time. Smaller pieces take
	// more processor time.
	pieceSize = 1 << 20
	// answerBuffer is the size of a connection's read buffer, which serves response headers and small files. It is no
	// larger than pieceSize, so that full pieces bypass the buffer.
	answerBuffer = 64 << 10
	// idleConnections is the maximum number of connections to a server that stay open for the next files.
	idleConnections = 64
)

var pieces = sync.Pool{New: func() any { return new([pieceSize]byte) }}

// Copy copies like io.Copy, in larger pieces.
func Copy(to io.Writer, from io.Reader) (int64, error) {
	piece := pieces.Get().(*[pieceSize]byte)
	defer pieces.Put(piece)
	// Hide the writer's ReadFrom method, which might use its own smaller buffer.
	return io.CopyBuffer(struct{ io.Writer }{to}, from, piece[:])
}

// NewTransport returns an HTTP transport that is tuned for transferring large files to and from storage servers.
// The caller may change it before its first use.
func NewTransport() *http.Transport {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = idleConnections
	transport.ReadBufferSize = answerBuffer
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(true) // with HTTP/2, all files would share one connection
	transport.TLSClientConfig = nil    // drop the cloned TLS configuration, which would offer HTTP/2
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		connection, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return uploadConnection{connection}, nil
	}
	return transport
}

// uploadConnection sends the body of a request in large pieces. By itself, package http sends 32 kB
// at a time.
type uploadConnection struct{ net.Conn }

func (c uploadConnection) ReadFrom(from io.Reader) (int64, error) { return Copy(c.Conn, from) }
