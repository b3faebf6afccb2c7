package edge

import (
	"context"
	"net"
	"time"
)

type connKey struct{}

// connection is the connection of a request.
type connection struct {
	conn     net.Conn
	accepted time.Time
}

// WithConn stores the connection in the context of its requests. Use it as http.Server.ConnContext.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, connection{conn, time.Now()})
}

func (req *Request) connection() connection {
	found, _ := req.Context().Value(connKey{}).(connection)
	return found
}

// Conn returns the request's connection, or nil if it has none.
func (req *Request) Conn() net.Conn { return req.connection().conn }

// ConnectedAt returns when the server accepted the request's connection, or the zero time if there is no connection.
func (req *Request) ConnectedAt() time.Time { return req.connection().accepted }
