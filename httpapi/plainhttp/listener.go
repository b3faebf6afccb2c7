package plainhttp

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// Listener accepts connections for an http.Server, and itself serves their plain requests (short HTTP/1.1 requests)
// with the server's handler. Accept returns only the connections that net/http must serve. After Close, which
// http.Server.Shutdown calls, call Drain to wait for the requests in progress.
type Listener struct {
	net.Listener
	server *http.Server
	handed chan accepted

	beginning, ending sync.Once
	closeErr          error // from closing the wrapped listener

	ended  chan struct{}
	served sync.WaitGroup

	mu   sync.Mutex
	open map[*conn]struct{}
}

type accepted struct {
	conn net.Conn
	err  error
}

// Listen returns a Listener that accepts connections from the listener on. Pass the result to server.Serve.
func Listen(server *http.Server, on net.Listener) *Listener {
	return &Listener{Listener: on, server: server, handed: make(chan accepted), ended: make(chan struct{}), open: map[*conn]struct{}{}}
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	l.beginning.Do(func() { l.served.Go(l.acceptConns) })
	select {
	case a := <-l.handed:
		return a.conn, a.err
	case <-l.ended:
		return nil, net.ErrClosed
	}
}

// Close stops accepting connections, and closes idle ones. It may be called more than once, since
// http.Server.Serve also calls it as soon as Accept fails. Every call returns the result of the first.
func (l *Listener) Close() error {
	l.ending.Do(func() {
		close(l.ended)
		l.closeErr = l.Listener.Close()
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.open {
		c.closeIfIdle()
	}
	return l.closeErr
}

// Drain waits until all plain requests are served. If ctx ends first, it closes the remaining
// connections and returns the context's error.
func (l *Listener) Drain(ctx context.Context) error {
	drained := make(chan struct{})
	go func() {
		l.served.Wait()
		close(drained)
	}()
	select {
	case <-drained:
		return nil
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.open {
		_ = c.Close()
	}
	return ctx.Err()
}

// acceptConns serves connections until the listener is closed. It passes every error to net/http, whose
// backoff delays the next attempt.
func (l *Listener) acceptConns() {
	for !l.isClosed() {
		on, err := l.Listener.Accept()
		if err != nil {
			l.passToServer(accepted{err: err})
			continue
		}
		l.served.Go(func() { newConn(l, on).serveRequests() })
	}
}

// passToServer makes Accept return a connection or an error. It returns false if the listener is closed.
func (l *Listener) passToServer(a accepted) bool {
	select {
	case l.handed <- a:
		return true
	case <-l.ended:
		return false
	}
}

func (l *Listener) isClosed() bool {
	select {
	case <-l.ended:
		return true
	default:
		return false
	}
}

func (l *Listener) trackConn(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[c] = struct{}{}
}

func (l *Listener) untrackConn(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, c)
}
