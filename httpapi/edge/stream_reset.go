package edge

import (
	"net"
	"net/http"
)

// A streamed HTTP/1.0 response has neither a length nor chunks. It ends when its connection closes, so
// a response from a node that crashed would look complete. nginx uses HTTP/1.0 by default. While the
// node streams such a response, it sets SO_LINGER to 0: closing the socket then sends a TCP reset, even
// if the process dies. Clients and proxies treat a reset as an error.

// endsWithConn reports whether only closing the connection marks the end of the response, as in HTTP/1.0.
func (st *Stream) endsWithConn() bool { return !st.req.Request.ProtoAtLeast(1, 1) }

// lingerConn is a connection on which SO_LINGER can be set.
type lingerConn interface {
	net.Conn
	SetLinger(seconds int) error
}

// tcpConn returns the TCP connection underneath the TLS and limit wrappers, or nil if there is none.
func (req *Request) tcpConn() lingerConn {
	conn := req.connection().conn
	for {
		if found, ok := conn.(lingerConn); ok {
			return found
		}
		over, ok := conn.(interface{ NetConn() net.Conn })
		if !ok {
			return nil
		}
		conn = over.NetConn()
	}
}

// enableResetOnClose makes closing an HTTP/1.0 connection send a reset, until disableResetOnClose.
func (st *Stream) enableResetOnClose() {
	if conn := st.req.tcpConn(); st.endsWithConn() && conn != nil {
		_ = conn.SetLinger(0)
	}
}

// disableResetOnClose flushes a complete HTTP/1.0 response, and lets its connection close normally.
func (st *Stream) disableResetOnClose() error {
	conn := st.req.tcpConn()
	if !st.endsWithConn() || conn == nil {
		return nil
	}
	if err := http.NewResponseController(st.req.Writer).Flush(); err != nil {
		return err
	}
	return conn.SetLinger(-1)
}

// resetConn resets an HTTP/1.0 connection. It bypasses TLS, which would first announce a normal close.
func (st *Stream) resetConn() {
	if conn := st.req.tcpConn(); st.endsWithConn() && conn != nil {
		_ = conn.Close()
	}
}
