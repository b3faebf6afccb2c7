package transport

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
)

// countedConn is an accepted Raft connection that counts as open until Raft closes it.
type countedConn struct {
	net.Conn
	ended func()
}

func (c *countedConn) Close() error {
	defer c.ended()
	return c.Conn.Close()
}

// countConn counts a connection from a server until the returned connection is closed.
func (l *RaftLayer) countConn(c net.Conn, from string) net.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.callers[from]++
	return &countedConn{c, sync.OnceFunc(func() { l.uncountConn(from) })}
}

func (l *RaftLayer) uncountConn(from string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.callers[from]--; l.callers[from] > 0 {
		return
	}
	delete(l.callers, from)
	select {
	case l.disconnects <- struct{}{}:
	default:
	}
}

// Disconnects signals to one receiver that the last Raft connection from some server has ended.
func (l *RaftLayer) Disconnects() <-chan struct{} { return l.disconnects }

// IsConnected reports whether a server has a Raft connection to this node.
func (l *RaftLayer) IsConnected(serverID string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.callers[serverID] > 0
}

// portProbes is the maximum number of dials of IsPortClosed. The port of a dying process can still accept a
// connection, which is then reset.
const portProbes = 3

// IsPortClosed dials a server, and reports whether its host says that nothing listens at the address.
func (l *RaftLayer) IsPortClosed(ctx context.Context, serverID, address string) bool {
	for range portProbes {
		c, _, err := l.t.establishConn(ctx, kindRaft, address, serverID)
		if err == nil {
			_ = c.Close()
			return false
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
	}
	return false
}
